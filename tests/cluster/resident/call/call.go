// SPDX-License-Identifier: Apache-2.0

// Package call is what kubectl-client and kubectl-server say to each other, as JSON on a unix socket.
package call

// Request is one command line.
type Request struct {
	Args       []string
	Directory  string
	Kubeconfig string // the value of $KUBECONFIG
	Input      []byte // standard input, if the command reads it
}

// Result is how it ended.
type Result struct {
	Output, Errors []byte
	Status         int
}

// Verbs are the commands of kubectl that the server has.
var Verbs = []string{"annotate", "api-resources", "apply", "create", "delete", "get", "label", "patch", "replace",
	"rollout", "scale", "wait"}
