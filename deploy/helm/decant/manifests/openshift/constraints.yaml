# SPDX-License-Identifier: Apache-2.0
# For the pods that restricted-v2 does not admit. Those of an account have its name, by which deploy/uninstall keeps
# them as long as the account is in use.
#
# The node agents open block devices of the node, below kubelet's directory.
apiVersion: security.openshift.io/v1
kind: SecurityContextConstraints
metadata:
  name: decant-node
  labels: {app.kubernetes.io/part-of: decant}
users: ["system:serviceaccount:decant-system:decant-node"]
priority: 0
allowPrivilegedContainer: true
allowPrivilegeEscalation: true
allowHostDirVolumePlugin: true
allowHostIPC: false
allowHostNetwork: false
allowHostPID: false
allowHostPorts: false
allowedCapabilities: []
defaultAddCapabilities: []
requiredDropCapabilities: []
readOnlyRootFilesystem: false
runAsUser: {type: RunAsAny}
fsGroup: {type: RunAsAny}
supplementalGroups: {type: RunAsAny}
seLinuxContext: {type: RunAsAny}
seccompProfiles: ["*"]
volumes: [configMap, downwardAPI, emptyDir, hostPath, projected, secret]
---
# Worker pods run as root or as QEMU's user: see "Pod Security" in deploy/docs/concepts/worker-pods.md.
apiVersion: security.openshift.io/v1
kind: SecurityContextConstraints
metadata:
  name: decant-worker
  labels: {app.kubernetes.io/part-of: decant}
# The accounts of the pods, whichever the PodTemplate names. Only the controller creates pods in that namespace.
groups: ["system:serviceaccounts:decant-volumes"]
priority: 0
allowPrivilegedContainer: false
allowPrivilegeEscalation: false
allowHostDirVolumePlugin: false
allowHostIPC: false
allowHostNetwork: false
allowHostPID: false
allowHostPorts: false
allowedCapabilities: [CHOWN, DAC_OVERRIDE, FOWNER, FSETID, MKNOD, SETFCAP, SYS_CHROOT]
defaultAddCapabilities: []
requiredDropCapabilities: [ALL]
readOnlyRootFilesystem: false
runAsUser: {type: RunAsAny}
# MustRunAs would give every pod an fsGroup, and kubelet would change the owners of the files that it copies.
fsGroup: {type: RunAsAny}
supplementalGroups: {type: RunAsAny}
seLinuxContext: {type: MustRunAs}
seccompProfiles: [runtime/default]
volumes: [configMap, downwardAPI, emptyDir, image, persistentVolumeClaim, projected, secret]
---
# Reader pods, in the namespaces of users. The policy decant-readers limits what the controller can do with this.
apiVersion: security.openshift.io/v1
kind: SecurityContextConstraints
metadata:
  name: decant-controller
  labels: {app.kubernetes.io/part-of: decant}
users: ["system:serviceaccount:decant-system:decant-controller"]
priority: 0
allowPrivilegedContainer: false
allowPrivilegeEscalation: false
allowHostDirVolumePlugin: false
allowHostIPC: false
allowHostNetwork: false
allowHostPID: false
allowHostPorts: false
allowedCapabilities: [DAC_OVERRIDE]
defaultAddCapabilities: []
requiredDropCapabilities: [ALL]
readOnlyRootFilesystem: true
runAsUser: {type: RunAsAny}
fsGroup: {type: RunAsAny}
supplementalGroups: {type: RunAsAny}
seLinuxContext: {type: MustRunAs}
seccompProfiles: [runtime/default]
volumes: [emptyDir, persistentVolumeClaim, secret]
---
# The reference CSI driver, if it is installed.
apiVersion: security.openshift.io/v1
kind: SecurityContextConstraints
metadata:
  name: decant-csi
  labels: {app.kubernetes.io/part-of: decant}
users: ["system:serviceaccount:decant-system:decant-csi"]
priority: 0
allowPrivilegedContainer: true
allowPrivilegeEscalation: true
allowHostDirVolumePlugin: true
allowHostIPC: false
allowHostNetwork: false
allowHostPID: false
allowHostPorts: false
allowedCapabilities: []
defaultAddCapabilities: []
requiredDropCapabilities: []
readOnlyRootFilesystem: false
runAsUser: {type: RunAsAny}
fsGroup: {type: RunAsAny}
supplementalGroups: {type: RunAsAny}
# Its provisioner is not privileged, and has to reach the socket of the driver, which is.
seLinuxContext: {type: MustRunAs, seLinuxOptions: {type: spc_t}}
seccompProfiles: ["*"]
volumes: [configMap, downwardAPI, emptyDir, hostPath, projected, secret]
