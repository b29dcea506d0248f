# SPDX-License-Identifier: Apache-2.0
# A disk in a container image (containerDisk), from a private registry. The credentials are in an
# ordinary image pull Secret:
#
#     kubectl create secret docker-registry registry-login --docker-server=registry.example.com \
#       --docker-username=reader --docker-password=change-me
#
# Public images need no secretRef.
apiVersion: populator.cdi.kubevirt.io/v1alpha1
kind: Import
metadata:
  name: registry-import
spec:
  registry:
    url: "docker://registry.example.com/disks/fedora:latest"
    secretRef: registry-login
    platform:
      architecture: amd64
