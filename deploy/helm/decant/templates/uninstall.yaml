{{- /*
Before the release is deleted, its controller's work is undone: claims that are not filled can be deleted without
Decant, and half-written volumes are gone. The same where the hidden claims get another namespace, and before
an installation where an earlier one has left that namespace Terminating.
*/ -}}
{{- include "decant.check" . }}
{{- $controller := include "decant.workload" (dict "root" . "file" "controller/deployment.yaml" "values" .Values.controller "drivers" .Values.directDrivers) | fromYaml }}
{{- $used := include "decant.usedVolumesNamespace" (dict "Release" .Release "name" $controller.metadata.name) }}
{{- $moves := and .Release.IsUpgrade $used (ne $used .Values.volumesNamespace) }}
{{- $terminating := and .Release.IsInstall (dig "metadata" "deletionTimestamp" "" (lookup "v1" "Namespace" "" .Values.volumesNamespace)) }}
{{- $events := "pre-delete" }}
{{- if $terminating }}{{ $events = "pre-delete,pre-install" }}{{ end }}
{{- $rules := list (dict "apiGroups" (list "") "resources" (list "namespaces") "verbs" (list "get")) }}
{{- if not (has "protection" (include "decant.disabledFeatures" . | splitList " ")) }}
{{- $rules = append $rules (dict "apiGroups" (list "protection.decant.dev") "resources" (list "volumeexports" "workloadrestores") "verbs" (list "list" "watch")) }}
{{- $rules = append $rules (dict "apiGroups" (list "protection.decant.dev") "resources" (list "workloadsnapshots") "verbs" (list "list" "watch" "patch")) }}
{{- $rules = append $rules (dict "apiGroups" (list "") "resources" (list "namespaces") "verbs" (list "patch")) }}
{{- end }}
{{- range $file := list "rbac/controller.yaml" "rbac/classes.yaml" "rbac/kept-claims.yaml" }}
{{- range splitList "\n---\n" (include "decant.file" (dict "root" $ "file" $file)) }}
{{- $role := fromYaml . }}
{{- if not (include "decant.isDisabled" (dict "root" $ "object" $role)) }}{{ $rules = concat $rules ($role.rules | default list) }}{{ end }}
{{- end }}
{{- end }}
{{- $hook := dict "helm.sh/hook" (printf "%s%s" $events ($moves | ternary ",pre-upgrade" "")) "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: decant-uninstall
  namespace: {{ .Release.Namespace }}
  labels: {app.kubernetes.io/part-of: decant}
  annotations: {{- toYaml $hook | nindent 4 }}
---
# The controller's permissions, in all namespaces, as a role in one that is Terminating cannot be made.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-uninstall
  labels: {app.kubernetes.io/part-of: decant}
  annotations: {{- toYaml $hook | nindent 4 }}
rules: {{- toYaml $rules | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: decant-uninstall
  labels: {app.kubernetes.io/part-of: decant}
  annotations: {{- toYaml $hook | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: decant-uninstall}
subjects:
  - {kind: ServiceAccount, name: decant-uninstall, namespace: {{ .Release.Namespace }}}
---
{{ include "decant.startJob" (dict "root" . "controller" $controller "events" (get $hook "helm.sh/hook")) }}
---
{{ include "decant.releaseJob" (dict "root" . "controller" $controller "name" "decant-uninstall" "events" $events "volumes" .Values.volumesNamespace) }}
{{- if $moves }}
---
{{ include "decant.releaseJob" (dict "root" . "controller" $controller "name" "decant-move" "events" "pre-upgrade" "volumes" $used) }}
{{- end }}
{{- if $terminating }}
{{- range splitList "\n---\n" (include "decant.file" (dict "root" . "file" "rbac/00-namespaces.yaml")) }}
{{- $namespace := fromYaml . }}
{{- if eq $namespace.metadata.name $.Values.volumesNamespace }}
{{- $_ := set $namespace.metadata "annotations" (dict "helm.sh/hook" "pre-install" "helm.sh/hook-weight" "2" "helm.sh/hook-delete-policy" "hook-failed") }}
---
{{ toYaml $namespace }}
{{- end }}
{{- end }}
{{- end }}
