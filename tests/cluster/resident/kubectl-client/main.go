// SPDX-License-Identifier: Apache-2.0

// kubectl for a thirtieth of the processor time: hands its command line to a kubectl-server, which it starts if need be.
// For what no server does, it becomes the kubectl that is in PATH.
//
// A server does one command at a time, so a cluster has as many as its cases run commands at once. Their sockets are in
// $KUBECACHEDIR, in the cluster's directory, and `cluster down` ends them.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"decant.dev/tests/cluster/resident/call"
)

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "kubectl-client:", err)
		os.Exit(1)
	}
}

// findVerb returns the first word that is neither an option nor the value of one.
func findVerb(args []string) string {
	for i := 0; i < len(args); i++ {
		if slices.Contains([]string{"-n", "--namespace", "--as", "--kubeconfig"}, args[i]) {
			i++
		} else if !strings.HasPrefix(args[i], "-") {
			return args[i]
		}
	}
	return ""
}

// needsOwnProcess tells of an argument that asks for output while the command runs, or names a file of this process.
func needsOwnProcess(arg string) bool {
	return arg == "-w" || strings.HasPrefix(arg, "--watch") || strings.Contains(arg, "/dev/fd/") ||
		strings.Contains(arg, "/dev/stdin")
}

// takeServer returns the socket of the first server that nobody uses. It is ours until this process ends.
func takeServer(folder string) string {
	check(os.MkdirAll(folder, 0o700))
	for i := 0; ; i++ {
		socket := fmt.Sprintf("%s/%d", folder, i)
		lock, err := syscall.Open(socket+".lock", syscall.O_CREAT|syscall.O_RDWR|syscall.O_CLOEXEC, 0o600)
		check(err)
		if err = syscall.Flock(lock, syscall.LOCK_EX|syscall.LOCK_NB); err != syscall.EWOULDBLOCK {
			check(err)
			return socket
		}
	}
}

// closeInherited keeps the caller's files from a server: somebody may wait for the end of a pipe among them.
func closeInherited() {
	files, err := os.ReadDir("/proc/self/fd")
	check(err)
	for _, file := range files {
		var fd int
		if _, err := fmt.Sscan(file.Name(), &fd); err == nil && fd > 2 {
			syscall.CloseOnExec(fd)
		}
	}
}

// startServer hands a new server its socket, which takes connections from now on.
func startServer(socket, cluster string) {
	os.Remove(socket)
	listener, err := net.ListenUnix("unix", &net.UnixAddr{Name: socket})
	check(err)
	listener.SetUnlinkOnClose(false)
	defer listener.Close()
	file, err := listener.File()
	check(err)
	defer file.Close()
	log, err := os.OpenFile(socket+".log", os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	check(err)
	self, err := os.Executable()
	check(err)
	closeInherited()
	server := exec.Command(filepath.Join(filepath.Dir(self), "kubectl-server"))
	server.Env = append(os.Environ(), "DECANT_CLUSTER_PROCESS="+cluster, "GOGC=400", "GOMAXPROCS=1")
	server.Stderr = log
	server.ExtraFiles = []*os.File{file}
	server.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	check(server.Start())
}

// connect returns a connection that a server has accepted, which it says with one byte. One that is about to end, as its
// last client was killed, does not.
func connect(socket string) (net.Conn, error) {
	conn, err := net.Dial("unix", socket)
	if err == nil {
		_, err = conn.Read(make([]byte, 1))
	}
	return conn, err
}

func main() {
	args, cache := os.Args[1:], os.Getenv("KUBECACHEDIR")
	if cache == "" || !slices.Contains(call.Verbs, findVerb(args)) || slices.ContainsFunc(args, needsOwnProcess) {
		kubectl, err := exec.LookPath("kubectl")
		check(err)
		check(syscall.Exec(kubectl, append([]string{"kubectl"}, args...), append(os.Environ(), "GOGC=off", "GOMEMLIMIT=1GiB")))
	}
	directory, err := syscall.Getwd()
	check(err)
	request := call.Request{Args: args, Directory: directory, Kubeconfig: os.Getenv("KUBECONFIG")}
	if slices.Contains(args, "-") || slices.Contains(args, "-f-") || slices.Contains(args, "--filename=-") {
		request.Input, err = io.ReadAll(os.Stdin)
		check(err)
	}

	socket := takeServer(cache)
	conn, err := connect(socket)
	if err != nil {
		startServer(socket, filepath.Dir(cache))
		conn, err = connect(socket)
		check(err)
	}
	var result call.Result
	check(json.NewEncoder(conn).Encode(request))
	if err := json.NewDecoder(conn).Decode(&result); err != nil {
		check(fmt.Errorf("the server has ended (%w): see %s.log", err, socket))
	}
	os.Stderr.Write(result.Errors)
	os.Stdout.Write(result.Output)
	os.Exit(result.Status)
}
