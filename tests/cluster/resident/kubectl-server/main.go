// SPDX-License-Identifier: Apache-2.0

// kubectl's own commands in a process that stays, for kubectl-client. Nearly all of kubectl's processor time goes into its
// start, a TLS handshake and reading the API server's kinds; here these are paid once. One command runs at a time, as
// each has the whole process to itself: its directory, environment and standard input.
package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"slices"
	"strings"
	"sync/atomic"

	"decant.dev/tests/cluster/resident/call"
	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/cli-runtime/pkg/genericclioptions"
	"k8s.io/cli-runtime/pkg/genericiooptions"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/discovery/cached/memory"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/restmapper"
	"k8s.io/kubectl/pkg/cmd/annotate"
	"k8s.io/kubectl/pkg/cmd/apiresources"
	"k8s.io/kubectl/pkg/cmd/apply"
	"k8s.io/kubectl/pkg/cmd/create"
	"k8s.io/kubectl/pkg/cmd/delete"
	"k8s.io/kubectl/pkg/cmd/get"
	"k8s.io/kubectl/pkg/cmd/label"
	"k8s.io/kubectl/pkg/cmd/patch"
	"k8s.io/kubectl/pkg/cmd/replace"
	"k8s.io/kubectl/pkg/cmd/rollout"
	"k8s.io/kubectl/pkg/cmd/scale"
	cmdutil "k8s.io/kubectl/pkg/cmd/util"
	"k8s.io/kubectl/pkg/cmd/wait"
	"k8s.io/kubectl/pkg/validation"
)

// kinds is what an API server has told one user of its kinds. As with kubectl's cache on disk, a command that misses a
// kind asks again, once.
type kinds struct {
	discovery.CachedDiscoveryInterface
	mapper *restmapper.DeferredDiscoveryRESTMapper
	fresh  bool
}

func (k *kinds) Fresh() bool { return k.fresh }

func (k *kinds) Invalidate() {
	k.fresh = true
	k.CachedDiscoveryInterface.Invalidate()
}

var knownKinds = map[string]*kinds{} // by server and user

// access is kubectl's way to an API server, with knownKinds.
type access struct{ *genericclioptions.ConfigFlags }

func (a access) findKinds() (*kinds, error) {
	config, err := a.ToRESTConfig()
	if err != nil {
		return nil, err
	}
	key := fmt.Sprint(config.Host, config.CAFile, config.CertFile, config.CertData, config.BearerToken)
	if knownKinds[key] == nil {
		config.Impersonate, config.QPS = rest.ImpersonationConfig{}, -1
		client, err := discovery.NewDiscoveryClientForConfig(config)
		if err != nil {
			return nil, err
		}
		k := &kinds{CachedDiscoveryInterface: memory.NewMemCacheClient(client)}
		k.mapper = restmapper.NewDeferredDiscoveryRESTMapper(k)
		knownKinds[key] = k
	}
	return knownKinds[key], nil
}

func (a access) ToDiscoveryClient() (discovery.CachedDiscoveryInterface, error) { return a.findKinds() }

func (a access) ToRESTMapper() (meta.RESTMapper, error) {
	k, err := a.findKinds()
	if err != nil {
		return nil, err
	}
	return restmapper.NewShortcutExpander(k.mapper, k, nil), nil
}

type factory struct{ cmdutil.Factory }

// Validator leaves fields to the API server, which is still asked to be strict. kubectl does the same, after reading
// megabytes of OpenAPI to learn that it can.
func (factory) Validator(string) (validation.Schema, error) { return validation.NullSchema{}, nil }

func newVerb(verb string, f cmdutil.Factory, streams genericiooptions.IOStreams) *cobra.Command {
	switch verb {
	case "annotate":
		return annotate.NewCmdAnnotate("kubectl", f, streams)
	case "api-resources":
		return apiresources.NewCmdAPIResources(f, streams)
	case "apply":
		command := apply.NewCmdApply("kubectl", f, streams)
		check(command.Flags().Set("openapi-patch", "false")) // the types that are compiled in are the server's
		return command
	case "create":
		return create.NewCmdCreate(f, streams)
	case "delete":
		return delete.NewCmdDelete(f, streams)
	case "get":
		return get.NewCmdGet("kubectl", f, streams)
	case "label":
		return label.NewCmdLabel(f, streams)
	case "patch":
		return patch.NewCmdPatch(f, streams)
	case "replace":
		return replace.NewCmdReplace(f, streams)
	case "rollout":
		return rollout.NewCmdRollout("kubectl", f, streams)
	case "scale":
		return scale.NewCmdScale(f, streams)
	case "wait":
		return wait.NewCmdWait(f, streams)
	}
	panic("no command " + verb)
}

func newKubectl(args []string, streams genericiooptions.IOStreams) *cobra.Command {
	kubectl := &cobra.Command{Use: "kubectl", SilenceUsage: true, SilenceErrors: true}
	flags := genericclioptions.NewConfigFlags(true)
	flags.AddFlags(kubectl.PersistentFlags())
	f := factory{cmdutil.NewFactory(cmdutil.NewMatchVersionFlags(access{flags}))}
	for _, verb := range call.Verbs {
		if slices.Contains(args, verb) {
			kubectl.AddCommand(newVerb(verb, f, streams))
		}
	}
	kubectl.SetArgs(args)
	kubectl.SetOut(streams.Out)
	kubectl.SetErr(streams.ErrOut)
	return kubectl
}

// exit is what a command panics with where kubectl would end.
type exit struct {
	message string
	status  int
}

// setInput makes these bytes the standard input, which `-f -` reads by that name.
func setInput(input []byte) {
	reader, writer, err := os.Pipe()
	check(err)
	os.Stdin.Close()
	os.Stdin = reader
	go func() {
		writer.Write(input) // the command need not read it all
		writer.Close()
	}()
}

func run(request call.Request) (result call.Result) {
	var output, errors bytes.Buffer
	defer func() {
		switch ended := recover().(type) {
		case nil:
		case exit:
			if result.Status = ended.status; ended.message != "" {
				fmt.Fprintln(&errors, strings.TrimSuffix(ended.message, "\n"))
			}
		default:
			panic(ended)
		}
		result.Output, result.Errors = output.Bytes(), errors.Bytes()
	}()
	check(os.Chdir(request.Directory))
	check(os.Setenv("KUBECONFIG", request.Kubeconfig))
	setInput(request.Input)
	for _, k := range knownKinds {
		k.fresh = false
	}
	rest.SetDefaultWarningHandler(rest.NewWarningWriter(&errors, rest.WarningWriterOptions{Deduplicate: true}))
	cmdutil.CheckErr(newKubectl(request.Args, genericiooptions.IOStreams{In: os.Stdin, Out: &output, ErrOut: &errors}).Execute())
	return
}

func serve(conn net.Conn) {
	defer conn.Close()
	var request call.Request
	if _, err := conn.Write([]byte{0}); err != nil || json.NewDecoder(conn).Decode(&request) != nil {
		return
	}
	// A command ends with its client, as kubectl would have.
	var done atomic.Bool
	watched := make(chan struct{})
	go func() {
		io.Copy(io.Discard, conn)
		if !done.Load() {
			os.Exit(0)
		}
		close(watched)
	}()
	result := run(request)
	done.Store(true)
	json.NewEncoder(conn).Encode(result) // to a client that may be gone
	<-watched
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	listener, err := net.FileListener(os.NewFile(3, "socket"))
	check(err)
	cmdutil.BehaviorOnFatal(func(message string, status int) { panic(exit{message, status}) })
	for {
		conn, err := listener.Accept()
		check(err)
		serve(conn)
	}
}
