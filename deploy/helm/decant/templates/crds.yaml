{{- /*
The CRDs are in the subcharts' crds/ directories. They are not objects of the release, so Helm never deletes them or
rolls them back, but it also reads those directories only on install. This hook does the rest, where a CRD differs
from the chart's. populator/runtime/process/hooks.c decides which ones it may change.

Helm 4 installs crds/ with server-side apply, which would let an older chart overwrite them later. The hook then runs
on install too, so that the schemas have a second field manager, and such an install fails with a conflict.

The ReferenceGrant CRD belongs to the Gateway API, so it is not in crds/, from where Helm 4 and Argo CD would overwrite
the cluster's own. The hook creates it if it is missing, and may not patch it.
*/ -}}
{{- include "decant.check" . }}
{{- $maps := dict }}
{{- $names := list }}
{{- $runs := false }}
{{- range $part, $chart := ternary .Subcharts dict .Values.crds.enabled }}
  {{- $data := dict }}
  {{- range $path, $_ := $chart.Files.Glob "crds/*.yaml" }}
    {{- range splitList "\n---\n" ($chart.Files.Get $path) }}
      {{- $crd := fromYaml . }}
      {{- $name := $crd.metadata.name }}
      {{- $names = append $names $name }}
      {{- $_ := set $data $name (toJson $crd) }}
      {{- with lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" $name }}
        {{- if include "decant.crdNeedsUpdate" (dict "installed" . "wanted" $crd) }}{{ $runs = true }}{{ end }}
      {{- else }}
        {{- $runs = or $runs $.Release.IsUpgrade }}
      {{- end }}
    {{- end }}
  {{- end }}
  {{- $_ := set $maps (printf "decant-update-%s" $part) $data }}
{{- end }}
{{- $readable := $names }}
{{- if and .Values.crds.enabled .Values.catalogue.enabled (not (.Capabilities.APIVersions.Has "gateway.networking.k8s.io/v1beta1/ReferenceGrant")) }}
  {{- $crd := .Files.Get "manifests/optional/referencegrant-crd.yaml" | fromYaml }}
  {{- $_ := set $maps "decant-update-referencegrants" (dict $crd.metadata.name (toJson $crd)) }}
  {{- $readable = append $names $crd.metadata.name }}
  {{- $runs = true }}
{{- end }}
{{- if $runs }}
{{- $hook := dict "root" . "name" "decant-update-crds" "events" "pre-install,pre-upgrade" }}
{{- $args := list (printf "--namespace=%s" .Release.Namespace) }}
{{- range $name, $data := $maps }}
{{- $args = append $args (printf "--update-crds=%s" $name) }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  namespace: {{ $.Release.Namespace }}
  {{- include "decant.hookMetadata" (dict "name" $name "events" $hook.events) | nindent 2 }}
data: {{ toJson $data }}
{{- end }}
{{- $crds := dict "apiGroups" (list "apiextensions.k8s.io") "resources" (list "customresourcedefinitions") }}
{{- $rules := list
    (merge (dict "verbs" (list "create")) $crds)
    (merge (dict "verbs" (list "get") "resourceNames" $readable) $crds)
    (merge (dict "verbs" (list "patch") "resourceNames" $names) $crds)
    (dict "apiGroups" (list "") "resources" (list "configmaps") "verbs" (list "get") "resourceNames" (keys $maps | sortAlpha)) }}
{{- range include "decant.rules" (dict "root" . "files" (list "rbac/installation.yaml")) | fromJsonArray }}
  {{- $rules = append $rules (set . "verbs" (without .verbs "create" "update")) }}
{{- end }}
---
{{ include "decant.hookAccount" (set $hook "rules" $rules) }}
---
{{ include "decant.hookJob" (dict "root" . "controller" (include "decant.controller" . | fromYaml) "name" $hook.name "events" $hook.events "account" $hook.name "args" $args) }}
{{- end }}

{{- /* decant.crdNeedsUpdate: "true" if the hook has to write the CRD. (dict "installed" CRD "wanted" CRD) */}}
{{- define "decant.crdNeedsUpdate" -}}
{{- $managers := list -}}
{{- range .installed.metadata.managedFields }}{{ $managers = append $managers (printf "%s/%s" .operation .manager) }}{{ end -}}
{{- $onlyHelm := and (contains "Apply/helm" (join " " $managers)) (not (has "Apply/decant-controller" $managers)) -}}
{{- $version := "populator.cdi.kubevirt.io/version" -}}
{{- if or $onlyHelm (ne (dig "annotations" $version "" .installed.metadata) (get .wanted.metadata.annotations $version))
    (ne (toJson .installed.spec.versions) (toJson .wanted.spec.versions)) }}true{{ end -}}
{{- end -}}
