{{- /*
Before the release is deleted, its controller's work is undone: claims that are not filled can be deleted without
Decant, and half-written volumes are gone. The same where the hidden claims get another namespace, and before
an installation where an earlier one has left that namespace Terminating.
*/ -}}
{{- include "decant.check" . }}
{{- $controller := include "decant.controller" . | fromYaml }}
{{- $used := include "decant.usedVolumesNamespace" . }}
{{- $moves := and .Release.IsUpgrade $used (ne $used .Values.volumesNamespace) }}
{{- $terminating := and .Release.IsInstall (dig "metadata" "deletionTimestamp" "" (lookup "v1" "Namespace" "" .Values.volumesNamespace)) }}
{{- $events := "pre-delete" }}
{{- if $terminating }}{{ $events = "pre-delete,pre-install" }}{{ end }}
{{- if $moves }}{{ $events = "pre-delete,pre-upgrade" }}{{ end }}
{{- $rules := list (dict "apiGroups" (list "") "resources" (list "namespaces") "verbs" (list "get")) }}
{{- if not (has "protection" (include "decant.disabledFeatures" . | splitList " ")) }}
{{- $rules = append $rules (dict "apiGroups" (list "protection.decant.dev") "resources" (list "volumeexports" "workloadrestores") "verbs" (list "list" "watch")) }}
{{- $rules = append $rules (dict "apiGroups" (list "protection.decant.dev") "resources" (list "workloadsnapshots") "verbs" (list "list" "watch" "patch")) }}
{{- $rules = append $rules (dict "apiGroups" (list "") "resources" (list "namespaces") "verbs" (list "patch")) }}
{{- end }}
{{- $files := list "rbac/controller.yaml" "rbac/classes.yaml" "rbac/installation.yaml" "rbac/kept-claims.yaml" }}
{{- $rules = concat $rules (include "decant.rules" (dict "root" . "files" $files) | fromJsonArray) }}
{{- /* The permissions are for all namespaces, because no Role can be created in one that is Terminating. */}}
{{ include "decant.hookAccount" (dict "root" . "name" "decant-uninstall" "events" $events "rules" $rules) }}
---
{{ include "decant.startJob" (dict "root" . "controller" $controller "events" $events) }}
---
{{ include "decant.releaseJob" (dict "root" . "controller" $controller "name" "decant-uninstall" "events" "pre-delete" "volumes" .Values.volumesNamespace) }}
{{- if $moves }}
---
{{ include "decant.releaseJob" (dict "root" . "controller" $controller "name" "decant-move" "events" "pre-upgrade" "volumes" $used) }}
{{- end }}
{{- if $terminating }}
---
{{ include "decant.releaseJob" (dict "root" . "controller" $controller "name" "decant-cleanup" "events" "pre-install" "volumes" .Values.volumesNamespace) }}
{{- range splitList "\n---\n" (include "decant.file" (dict "root" . "file" "rbac/00-namespaces.yaml")) }}
{{- $namespace := fromYaml . }}
{{- if eq $namespace.metadata.name $.Values.volumesNamespace }}
{{- $_ := set $namespace.metadata "annotations" (dict "helm.sh/hook" "pre-install" "helm.sh/hook-weight" "2" "helm.sh/hook-delete-policy" "hook-failed") }}
---
{{ toYaml $namespace }}
{{- end }}
{{- end }}
{{- end }}
