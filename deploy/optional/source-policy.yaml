# SPDX-License-Identifier: Apache-2.0
# Limits a namespace to listed servers, and demands checksums: deploy/docs/tasks/restrict-sources.md.
# It acts only in namespaces with one of its two annotations, which tenants cannot edit.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-sources
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [populator.cdi.kubevirt.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [imports, uploads]
      - apiGroups: [protection.decant.dev]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [volumeexports]
      - apiGroups: [cdi.kubevirt.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [datavolumes, dataimportcrons, volumeimportsources]
  matchConditions:
    # An object that is older than the rules can still lose its finalizers, and so be deleted.
    - name: spec-is-new
      expression: oldObject == null || dyn(object).?spec != dyn(oldObject).?spec
  variables:
    - name: rules
      expression: namespaceObject.metadata.?annotations.orValue({})
    - name: spec
      expression: dyn(object).?spec.orValue({})
    # The objects that have members such as http, s3 or registry.
    - name: places
      expression: >-
        [variables.spec, variables.spec.?source.orValue({}), variables.spec.?destination.orValue({}),
         variables.spec.?template.?spec.?source.orValue({})] + variables.spec.?folders.orValue([])
    - name: urls
      expression: >-
        variables.places.map(p,
          ['http', 's3', 'gcs', 'registry', 'nbd', 'backup'].map(k, k in p && has(p[k].url), p[k].url) +
          ('huggingFace' in p ? [p.huggingFace.?endpoint.orValue('https://huggingface.co')] : []))
    # Scheme, host and port, as written. Without a path, docker://NAME is an image of Docker Hub.
    - name: servers
      expression: >-
        variables.urls.map(all, all.map(u, u.trim().lowerAscii()).map(u,
          u.matches('^docker://[^/]*$') ? 'docker://docker.io' : u.find('^[^/]*(//)?[^/?#]*')))
    - name: unlisted
      expression: >-
        'policy.decant.dev/servers' in variables.rules
          ? variables.servers.map(all, all.filter(s, !(s in
              variables.rules['policy.decant.dev/servers'].lowerAscii().findAll('[a-z0-9+]+://[^/,\\s]+'))))
              .filter(all, all.size() > 0)
          : []
    - name: needsChecksum
      expression: >-
        variables.rules[?'policy.decant.dev/checksums'].orValue('') == 'required' &&
        request.resource.resource in ['imports', 'uploads']
  validations:
    - expression: variables.unlisted.size() == 0
      messageExpression: >-
        'this namespace may not use ' + variables.unlisted[0][0] +
        '; an administrator lists the servers in its annotation policy.decant.dev/servers'
      reason: Forbidden
    - expression: >-
        !variables.needsChecksum || 'blank' in variables.spec || 'backup' in variables.spec ||
        variables.spec.?checksum.orValue('').matches('^sha(256|512):') ||
        request.resource.resource == 'imports' && variables.spec.?folders.orValue([variables.spec]).all(p,
          p.?registry.?url.orValue('').trim().matches('^[^@]*@sha256:[0-9a-f]{64}$') ||
          p.?huggingFace.?url.orValue('').trim().matches('^[^@]*@[0-9a-f]{40}$'))
      message: >-
        this namespace demands checksums; set spec.checksum to sha256:HEX or sha512:HEX, or name a
        container image by its digest and a model by its commit
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-sources
spec:
  policyName: decant-sources
  validationActions: [Deny]
