{{/*
decant.hookAccount: the ServiceAccount of a hook's Jobs, with its permissions in all namespaces.
(dict "root" . "name" NAME "events" EVENTS "rules" LIST)
*/}}
{{- define "decant.hookAccount" -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  namespace: {{ .root.Release.Namespace }}
  {{- include "decant.hookMetadata" . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {{- include "decant.hookMetadata" . | nindent 2 }}
rules: {{- toYaml .rules | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {{- include "decant.hookMetadata" . | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ .name }}}
subjects:
  - {kind: ServiceAccount, name: {{ .name }}, namespace: {{ .root.Release.Namespace }}}
{{- end -}}

{{/* decant.hookMetadata: the metadata of a hook's object. It ends with the annotations. (dict "name" NAME "events" EVENTS) */}}
{{- define "decant.hookMetadata" -}}
name: {{ .name }}
labels: {app.kubernetes.io/part-of: decant}
annotations:
  helm.sh/hook: {{ .events }}
  helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end -}}

{{/* decant.rules: the rules of all enabled roles in these manifests, in JSON. (dict "root" . "files" LIST) */}}
{{- define "decant.rules" -}}
{{- $rules := list -}}
{{- range $file := .files -}}
  {{- range splitList "\n---\n" (include "decant.file" (dict "root" $.root "file" $file)) -}}
    {{- $role := fromYaml . -}}
    {{- if not (include "decant.isDisabled" (dict "root" $.root "object" $role)) }}{{ $rules = concat $rules ($role.rules | default list) }}{{ end -}}
  {{- end -}}
{{- end -}}
{{- toJson $rules -}}
{{- end -}}

{{/*
decant.hookPod: the controller's pod, for a Job. It prefers the node of a controller, which has the image. It omits
the bundles' variables, because their Secrets may be created later in the same release.
*/}}
{{- define "decant.hookPod" -}}
{{- $pod := omit (deepCopy .spec.template.spec) "topologySpreadConstraints" "priorityClassName" "affinity" -}}
{{- $near := dict "labelSelector" .spec.selector "topologyKey" "kubernetes.io/hostname" -}}
{{- $_ := set $pod "affinity" (dict "podAffinity" (dict "preferredDuringSchedulingIgnoredDuringExecution"
    (list (dict "weight" 100 "podAffinityTerm" $near)))) -}}
{{- $_ := set $pod "restartPolicy" "Never" -}}
{{- $program := omit (index $pod.containers 0) "ports" "startupProbe" "readinessProbe" "livenessProbe" -}}
{{- $env := list -}}
{{- range $program.env }}{{ if not (hasPrefix "BUNDLE_" .name) }}{{ $env = append $env . }}{{ end }}{{ end -}}
{{- $_ := set $pod "containers" (list (set $program "env" $env)) -}}
{{- toYaml $pod -}}
{{- end -}}

{{/*
decant.hookJob: runs the controller once with these arguments, after the hook's other objects have been created.
(dict "root" . "controller" DEPLOYMENT "name" NAME "events" EVENTS "account" NAME "args" LIST)
*/}}
{{- define "decant.hookJob" -}}
{{- $pod := include "decant.hookPod" .controller | fromYaml -}}
{{- $_ := set $pod "serviceAccountName" .account -}}
{{- $_ := set (index $pod.containers 0) "args" .args -}}
apiVersion: batch/v1
kind: Job
metadata:
  namespace: {{ .root.Release.Namespace }}
  {{- include "decant.hookMetadata" . | nindent 2 }}
    helm.sh/hook-weight: "1"
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  template:
    metadata:
      labels:
        # The NetworkPolicies let controllers reach the agents and the API server.
        app.kubernetes.io/name: decant-controller
        app.kubernetes.io/part-of: decant
    spec: {{- toYaml $pod | nindent 6 }}
{{- end -}}
