# SPDX-License-Identifier: Apache-2.0
# These policies are the fence of a snapshot, restore or move. They hold even while the controller is down. A policy can
# read only one kind, so there are two with the same validations.
#
# An API server that has just started may not know that kind yet, so they fail closed. That would block every pod, were
# they not limited to the namespaces that the controller has labelled for a stop. The selector has to be in the policy,
# because a missing kind fails before the binding is evaluated. See populator/protection/workloads/fence.h.
#
# Their variables translate each kind's status:
#
#   held           Pods must stay away. Deleting the operation ends this, unless it has begun to replace PVCs.
#   group          The number of the group of PVCs that is fenced.
#   records        How the workload in the request ran before the stop, or an empty list for any other workload.
#   keepsClaims    The workloads have yet to be started.
#   reservesNames  Only a restore may create the PVCs.
#   readOnly       The volumes of the pod in the request to which neither it nor the kubelet will write.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-snapshot-fence
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  failurePolicy: Fail
  paramKind: {apiVersion: protection.decant.dev/v1alpha1, kind: WorkloadSnapshot}
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - {key: populator.cdi.kubevirt.io/stopping, operator: Exists}
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE, DELETE], resources: [persistentvolumeclaims]}
      - {apiGroups: [protection.decant.dev], apiVersions: [v1alpha1], operations: [UPDATE], resources: [workloadsnapshots]}
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [statefulsets, statefulsets/scale, deployments, deployments/scale]
      - {apiGroups: [kubevirt.io], apiVersions: ["*"], operations: [UPDATE], resources: [virtualmachines]}
  matchConditions:
    - name: has-begun-to-stop
      expression: params.?status.?stopped.orValue(false) == true
  variables:
    - name: held
      expression: >-
        params.status.copy.phase in ["Stopping", "Copying"] && params.status.phase == "InProgress" &&
        !has(params.metadata.deletionTimestamp)
    - {name: group, expression: "params.status.copy.?group.orValue(0)"}
    - {name: volumes, expression: "params.status.?volumes.orValue([]).filter(m, m.?group.orValue(0) == variables.group)"}
    - name: isController
      expression: request.userInfo.username == "system:serviceaccount:decant-system:decant-controller"
    - name: records
      expression: params.status.copy.?workloads.orValue([]).filter(w, w.uid == oldObject.metadata.uid)
    - {name: keepsClaims, expression: "true"}
    - {name: reservesNames, expression: "false"}
    - {name: containerLists, expression: "[object.spec.containers, object.spec.?initContainers.orValue([])]"}
    # Unless the volume itself is read-only, the kubelet applies fsGroup to it, and creates a missing subPath.
    - name: readOnly
      expression: >-
        object.spec.volumes.filter(v, v.?persistentVolumeClaim.?readOnly.orValue(false) ||
        !object.spec.?securityContext.?fsGroup.hasValue() &&
        variables.containerLists.exists(l, l.exists(c, c.?volumeMounts.orValue([]).exists(m, m.name == v.name))) &&
        variables.containerLists.all(l, l.all(c, !c.?volumeDevices.orValue([]).exists(d, d.name == v.name) &&
        c.?volumeMounts.orValue([]).all(m, m.name != v.name ||
        m.?readOnly.orValue(false) && !has(m.subPath) && !has(m.subPathExpr))))).map(v, v.name)
    - name: holder
      expression: >-
        "WorkloadSnapshot " + params.metadata.name + " is copying a PVC"
    - name: remedy
      expression: >-
        "Wait for it, or cancel it with: kubectl delete workloadsnapshot " + params.metadata.name + " -n " +
        request.namespace + " --wait=false"
  validations:
    # No new pod may use the PVCs, except the controller's, which the policy decant-readers limits to reading, and
    # readers where the status allows them.
    - expression: >-
        request.resource.resource != "pods" || !variables.held || variables.isController ||
        !object.spec.?volumes.orValue([]).exists(v, has(v.persistentVolumeClaim) &&
        variables.volumes.exists(m, v.persistentVolumeClaim.claimName == m.?copyName.orValue("") ||
        v.persistentVolumeClaim.claimName == m.claimName && !(has(m.keepsReaders) && v.name in variables.readOnly)))
      messageExpression: variables.holder + " of this pod. " + variables.remedy
      message: Decant is copying or replacing a PVC of this pod
      reason: Forbidden
    # A StatefulSet would recreate a missing PVC with an empty volume.
    - expression: >-
        request.resource.resource != "persistentvolumeclaims" || request.operation != "CREATE" ||
        !variables.held || !variables.reservesNames ||
        variables.isController && object.metadata.?labels[?"protection.decant.dev/restore-uid"].hasValue() ||
        !variables.volumes.exists(m, m.claimName == object.metadata.name)
      messageExpression: variables.holder + " of this name. " + variables.remedy
      message: Decant is replacing the PVC of this name
      reason: Forbidden
    # An operator may delete the PVC of a pod that stays away, in order to rebuild the replica.
    - expression: >-
        request.operation != "DELETE" || !variables.held || variables.isController ||
        namespaceObject.status.phase == "Terminating" ||
        request.userInfo.username in ["system:serviceaccount:kube-system:generic-garbage-collector", "system:kube-controller-manager"] ||
        !variables.volumes.exists(m, m.claimName == oldObject.metadata.name)
      messageExpression: variables.holder + " of this name, which cannot be deleted meanwhile. " + variables.remedy
      message: Decant is copying or replacing this PVC
      reason: Forbidden
    # The binding finds the operation by this label.
    - expression: >-
        request.resource.group != "protection.decant.dev" || object.metadata.uid != params.metadata.uid ||
        variables.isController || object.metadata.?labels[?"populator.cdi.kubevirt.io/stopping"].hasValue()
      message: the label populator.cdi.kubevirt.io/stopping has to stay until the stop has ended
      reason: Forbidden
    # The controller sends this as a dry run, and expects these words.
    - expression: >-
        request.resource.group != "protection.decant.dev" || object.metadata.uid != params.metadata.uid ||
        !variables.held || !variables.isController || !request.dryRun ||
        object.metadata.?annotations[?"populator.cdi.kubevirt.io/fence-probe"].orValue("") != string(variables.group)
      message: the fence is up
      reason: Forbidden
    # Only Decant may start a VM, or a workload that it has scaled to zero.
    - expression: >-
        request.operation != "UPDATE" || !variables.held || size(variables.records) == 0 || variables.isController ||
        (request.resource.resource == "virtualmachines" ?
        oldObject.spec.?running.orValue(false) || oldObject.spec.?runStrategy.orValue("Halted") != "Halted" ||
        !object.spec.?running.orValue(false) && object.spec.?runStrategy.orValue("Halted") == "Halted" :
        variables.records.all(w, w.replicas == 0) || object.?spec.?replicas.orValue(0) <= oldObject.?spec.?replicas.orValue(0))
      messageExpression: variables.holder + " of this workload, which has to stay stopped. " + variables.remedy
      message: Decant has stopped this workload to copy or replace its PVCs
      reason: Forbidden
    # whenScaled: Delete may come back only together with the replicas, or Kubernetes would delete the PVCs.
    - expression: >-
        request.resource.resource != "statefulsets" || !variables.keepsClaims ||
        object.spec.?persistentVolumeClaimRetentionPolicy.?whenScaled.orValue("") != "Delete" ||
        oldObject.spec.?persistentVolumeClaimRetentionPolicy.?whenScaled.orValue("") == "Delete" ||
        variables.records.all(w, object.spec.replicas >= w.replicas)
      messageExpression: >-
        params.kind + " " + params.metadata.name + " has stopped this StatefulSet, and whenScaled: Delete would delete " +
        "its PVCs. Try again when it has ended"
      message: "Decant has stopped this StatefulSet, and whenScaled: Delete would delete its PVCs"
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-snapshot-fence
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  policyName: decant-snapshot-fence
  # The operations in the namespace of the request that are stopping pods.
  paramRef:
    selector:
      matchExpressions:
        - {key: populator.cdi.kubevirt.io/stopping, operator: Exists}
    parameterNotFoundAction: Allow
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-move-fence
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  failurePolicy: Fail
  paramKind: {apiVersion: protection.decant.dev/v1alpha1, kind: WorkloadRestore}
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - {key: populator.cdi.kubevirt.io/stopping, operator: Exists}
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE, DELETE], resources: [persistentvolumeclaims]}
      - {apiGroups: [protection.decant.dev], apiVersions: [v1alpha1], operations: [UPDATE], resources: [workloadrestores]}
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [statefulsets, statefulsets/scale, deployments, deployments/scale]
      - {apiGroups: [kubevirt.io], apiVersions: ["*"], operations: [UPDATE], resources: [virtualmachines]}
  matchConditions:
    - name: has-begun-to-stop
      expression: params.?status.?stopped.orValue(false) || params.?status.?fenced.orValue(false)
  variables:
    - {name: replacing, expression: "params.status.?replacing.orValue(false)"}
    - name: held
      expression: params.status.?fenced.orValue(false) && (variables.replacing || !has(params.metadata.deletionTimestamp))
    - {name: group, expression: "params.status.?group.orValue(0)"}
    - {name: volumes, expression: "params.status.?volumes.orValue([]).filter(m, m.?group.orValue(0) == variables.group)"}
    - name: isController
      expression: request.userInfo.username == "system:serviceaccount:decant-system:decant-controller"
    - name: records
      expression: >-
        params.status.?targetUID.orValue("") == oldObject.metadata.uid ? [params.status] :
        params.status.?workloads.orValue([]).filter(w, w.uid == oldObject.metadata.uid)
    # A failed swap leaves the StatefulSet without pods.
    - name: keepsClaims
      expression: params.status.stopped && (params.status.phase == "InProgress" || !variables.replacing)
    - {name: reservesNames, expression: "true"}
    - {name: readOnly, expression: "[]"}
    - name: holder
      expression: >-
        "WorkloadRestore " + params.metadata.name + (has(params.spec.move) ? " is moving" : " is restoring") + " the PVC"
    - name: remedy
      expression: >-
        params.status.phase == "Failed" ? "It has failed, and its status says how to continue" :
        variables.replacing ? "Wait until it has ended" :
        "Wait for it, or cancel it with: kubectl delete workloadrestore " + params.metadata.name + " -n " +
        request.namespace + " --wait=false"
  validations:
    # No new pod may use the PVCs, except the controller's, which the policy decant-readers limits to reading, and
    # readers where the status allows them.
    - expression: >-
        request.resource.resource != "pods" || !variables.held || variables.isController ||
        !object.spec.?volumes.orValue([]).exists(v, has(v.persistentVolumeClaim) &&
        variables.volumes.exists(m, v.persistentVolumeClaim.claimName == m.?copyName.orValue("") ||
        v.persistentVolumeClaim.claimName == m.claimName && !(has(m.keepsReaders) && v.name in variables.readOnly)))
      messageExpression: variables.holder + " of this pod. " + variables.remedy
      message: Decant is copying or replacing a PVC of this pod
      reason: Forbidden
    # A StatefulSet would recreate a missing PVC with an empty volume.
    - expression: >-
        request.resource.resource != "persistentvolumeclaims" || request.operation != "CREATE" ||
        !variables.held || !variables.reservesNames ||
        variables.isController && object.metadata.?labels[?"protection.decant.dev/restore-uid"].hasValue() ||
        !variables.volumes.exists(m, m.claimName == object.metadata.name)
      messageExpression: variables.holder + " of this name. " + variables.remedy
      message: Decant is replacing the PVC of this name
      reason: Forbidden
    # An operator may delete the PVC of a pod that stays away, in order to rebuild the replica.
    - expression: >-
        request.operation != "DELETE" || !variables.held || variables.isController ||
        namespaceObject.status.phase == "Terminating" ||
        request.userInfo.username in ["system:serviceaccount:kube-system:generic-garbage-collector", "system:kube-controller-manager"] ||
        !variables.volumes.exists(m, m.claimName == oldObject.metadata.name)
      messageExpression: variables.holder + " of this name, which cannot be deleted meanwhile. " + variables.remedy
      message: Decant is copying or replacing this PVC
      reason: Forbidden
    # The binding finds the operation by this label.
    - expression: >-
        request.resource.group != "protection.decant.dev" || object.metadata.uid != params.metadata.uid ||
        variables.isController || object.metadata.?labels[?"populator.cdi.kubevirt.io/stopping"].hasValue()
      message: the label populator.cdi.kubevirt.io/stopping has to stay until the stop has ended
      reason: Forbidden
    # The controller sends this as a dry run, and expects these words.
    - expression: >-
        request.resource.group != "protection.decant.dev" || object.metadata.uid != params.metadata.uid ||
        !variables.held || !variables.isController || !request.dryRun ||
        object.metadata.?annotations[?"populator.cdi.kubevirt.io/fence-probe"].orValue("") != string(variables.group)
      message: the fence is up
      reason: Forbidden
    # Only Decant may start a VM, or a workload that it has scaled to zero.
    - expression: >-
        request.operation != "UPDATE" || !variables.held || size(variables.records) == 0 || variables.isController ||
        (request.resource.resource == "virtualmachines" ?
        oldObject.spec.?running.orValue(false) || oldObject.spec.?runStrategy.orValue("Halted") != "Halted" ||
        !object.spec.?running.orValue(false) && object.spec.?runStrategy.orValue("Halted") == "Halted" :
        variables.records.all(w, w.replicas == 0) || object.?spec.?replicas.orValue(0) <= oldObject.?spec.?replicas.orValue(0))
      messageExpression: variables.holder + " of this workload, which has to stay stopped. " + variables.remedy
      message: Decant has stopped this workload to copy or replace its PVCs
      reason: Forbidden
    # whenScaled: Delete may come back only together with the replicas, or Kubernetes would delete the PVCs.
    - expression: >-
        request.resource.resource != "statefulsets" || !variables.keepsClaims ||
        object.spec.?persistentVolumeClaimRetentionPolicy.?whenScaled.orValue("") != "Delete" ||
        oldObject.spec.?persistentVolumeClaimRetentionPolicy.?whenScaled.orValue("") == "Delete" ||
        variables.records.all(w, object.spec.replicas >= w.replicas)
      messageExpression: >-
        params.kind + " " + params.metadata.name + " has stopped this StatefulSet, and whenScaled: Delete would delete " +
        "its PVCs. Try again when it has ended"
      message: "Decant has stopped this StatefulSet, and whenScaled: Delete would delete its PVCs"
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-move-fence
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  policyName: decant-move-fence
  # The operations in the namespace of the request that are stopping pods.
  paramRef:
    selector:
      matchExpressions:
        - {key: populator.cdi.kubevirt.io/stopping, operator: Exists}
    parameterNotFoundAction: Allow
  validationActions: [Deny]
