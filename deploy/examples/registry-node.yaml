# SPDX-License-Identifier: Apache-2.0
# A disk in a container image (containerDisk). The node's container runtime pulls the image with the
# node's own credentials, proxy and mirrors, and a worker pod reads the disk from it. See
# deploy/docs/concepts/worker-pods.md.
apiVersion: populator.cdi.kubevirt.io/v1alpha1
kind: Import
metadata:
  name: registry-node-import
spec:
  registry:
    url: "docker://registry.example.com/disks/fedora:latest"
    pullMethod: node
