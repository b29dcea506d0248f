# SPDX-License-Identifier: Apache-2.0
# These policies hold the stop of a snapshot, restore or move, even while the controller is down. A policy can read only
# one kind, so there are two with the same validations. Without that kind, nothing is denied (Ignore).
# Their variables translate each kind's status:
#
#   held           Pods must stay away. Deleting the operation ends this, unless it has begun to replace PVCs.
#   records        How the workload in the request ran before the stop, or an empty list for any other workload.
#   keepsClaims    The workloads have yet to be started.
#   reservesNames  Only the operation may create its PVCs.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-snapshot-fence
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  failurePolicy: Ignore
  paramKind: {apiVersion: protection.decant.dev/v1alpha1, kind: WorkloadSnapshot}
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods, persistentvolumeclaims]}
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
    - name: records
      expression: params.status.copy.?workloads.orValue([]).filter(w, w.uid == oldObject.metadata.uid)
    - {name: keepsClaims, expression: "true"}
    - {name: reservesNames, expression: "false"}
    - name: holder
      expression: >-
        "WorkloadSnapshot " + params.metadata.name + " is copying a PVC"
    - name: remedy
      expression: >-
        "Wait for it, or cancel it with: kubectl delete workloadsnapshot " + params.metadata.name + " -n " +
        request.namespace + " --wait=false"
  validations:
    # No new pod may use the PVCs, except the controller's, which the policy decant-readers limits to reading.
    - expression: >-
        request.resource.resource != "pods" || !variables.held ||
        request.userInfo.username == "system:serviceaccount:decant-system:decant-controller" ||
        !object.spec.?volumes.orValue([]).exists(v, has(v.persistentVolumeClaim) &&
        params.status.volumes.exists(m, v.persistentVolumeClaim.claimName in [m.claimName, m.?copyName.orValue("")]))
      messageExpression: variables.holder + " of this pod. " + variables.remedy
      message: Decant is copying or replacing a PVC of this pod
      reason: Forbidden
    # A PVC that somebody recreates during a move would get an empty volume.
    - expression: >-
        request.resource.resource != "persistentvolumeclaims" || !variables.held || !variables.reservesNames ||
        object.metadata.?labels[?"protection.decant.dev/restore-uid"].orValue("") == params.metadata.uid ||
        !params.status.volumes.exists(m, m.claimName == object.metadata.name)
      messageExpression: variables.holder + " of this name. " + variables.remedy
      message: Decant is moving the PVC of this name
      reason: Forbidden
    # Only Decant may start the workloads.
    - expression: >-
        request.operation != "UPDATE" || !variables.held || size(variables.records) == 0 ||
        request.userInfo.username == "system:serviceaccount:decant-system:decant-controller" ||
        (request.resource.resource == "virtualmachines" ?
        oldObject.spec.?running.orValue(false) || oldObject.spec.?runStrategy.orValue("Halted") != "Halted" ||
        !object.spec.?running.orValue(false) && object.spec.?runStrategy.orValue("Halted") == "Halted" :
        object.?spec.?replicas.orValue(0) <= oldObject.?spec.?replicas.orValue(0))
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
  # All WorkloadSnapshots in the namespace of the request.
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-move-fence
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  failurePolicy: Ignore
  paramKind: {apiVersion: protection.decant.dev/v1alpha1, kind: WorkloadRestore}
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods, persistentvolumeclaims]}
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
    - name: records
      expression: >-
        params.status.?targetUID.orValue("") == oldObject.metadata.uid ? [params.status] :
        params.status.?workloads.orValue([]).filter(w, w.uid == oldObject.metadata.uid)
    # A failed swap leaves the StatefulSet without pods.
    - name: keepsClaims
      expression: params.status.stopped && (params.status.phase == "InProgress" || !variables.replacing)
    - {name: reservesNames, expression: has(params.spec.move)}
    - name: holder
      expression: >-
        "WorkloadRestore " + params.metadata.name + (has(params.spec.move) ? " is moving" : " is restoring") + " the PVC"
    - name: remedy
      expression: >-
        variables.replacing ? "Wait until it has ended" :
        "Wait for it, or cancel it with: kubectl delete workloadrestore " + params.metadata.name + " -n " +
        request.namespace + " --wait=false"
  validations:
    # No new pod may use the PVCs, except the controller's, which the policy decant-readers limits to reading.
    - expression: >-
        request.resource.resource != "pods" || !variables.held ||
        request.userInfo.username == "system:serviceaccount:decant-system:decant-controller" ||
        !object.spec.?volumes.orValue([]).exists(v, has(v.persistentVolumeClaim) &&
        params.status.volumes.exists(m, v.persistentVolumeClaim.claimName in [m.claimName, m.?copyName.orValue("")]))
      messageExpression: variables.holder + " of this pod. " + variables.remedy
      message: Decant is copying or replacing a PVC of this pod
      reason: Forbidden
    # A PVC that somebody recreates during a move would get an empty volume.
    - expression: >-
        request.resource.resource != "persistentvolumeclaims" || !variables.held || !variables.reservesNames ||
        object.metadata.?labels[?"protection.decant.dev/restore-uid"].orValue("") == params.metadata.uid ||
        !params.status.volumes.exists(m, m.claimName == object.metadata.name)
      messageExpression: variables.holder + " of this name. " + variables.remedy
      message: Decant is moving the PVC of this name
      reason: Forbidden
    # Only Decant may start the workloads.
    - expression: >-
        request.operation != "UPDATE" || !variables.held || size(variables.records) == 0 ||
        request.userInfo.username == "system:serviceaccount:decant-system:decant-controller" ||
        (request.resource.resource == "virtualmachines" ?
        oldObject.spec.?running.orValue(false) || oldObject.spec.?runStrategy.orValue("Halted") != "Halted" ||
        !object.spec.?running.orValue(false) && object.spec.?runStrategy.orValue("Halted") == "Halted" :
        object.?spec.?replicas.orValue(0) <= oldObject.?spec.?replicas.orValue(0))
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
  # All WorkloadRestores in the namespace of the request.
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
  validationActions: [Deny]
