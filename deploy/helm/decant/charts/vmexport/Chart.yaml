# SPDX-License-Identifier: Apache-2.0
# A chart of its own, so that this CRD is installed only with vmexport.enabled.
apiVersion: v2
name: vmexport
description: KubeVirt's kind VirtualMachineExport, for clusters without KubeVirt
type: application
version: 0.7.0
