{{/*
decant.disabledFeatures: the values of the controller's --disable-feature, separated by spaces. Restores read
DataVolumes, so read access to CDI's kinds stays as long as protection does.
*/}}
{{- define "decant.disabledFeatures" -}}
{{- if eq (toString .Values.protection.enabled) "false" }}protection{{ if not .Values.cdi.enabled }} cdi{{ end }}{{ end -}}
{{- end -}}

{{/* decant.isDisabled: "true" if the object belongs to a disabled feature. (dict "root" . "object" OBJECT) */}}
{{- define "decant.isDisabled" -}}
{{- $feature := dig "metadata" "labels" "populator.cdi.kubevirt.io/feature" "none" .object -}}
{{- if has $feature (include "decant.disabledFeatures" .root | splitList " ") }}true{{ end -}}
{{- end -}}

{{/* decant.isForeignCrd: "true" if this result of a lookup is another project's CRD, as in populator/runtime/crd_owner.c. */}}
{{- define "decant.isForeignCrd" -}}
{{- $labels := dig "metadata" "labels" dict . -}}
{{- $ours := has "decant" (values (pick $labels "populator.cdi.kubevirt.io/served-by" "app.kubernetes.io/part-of")) -}}
{{- $theirs := pick $labels "operator.cdi.kubevirt.io/createVersion" "operator.cdi.kubevirt.io/updateVersion" "cdi.kubevirt.io" "kubevirt.io" -}}
{{- if and . (or $theirs (not $ours)) }}true{{ end -}}
{{- end -}}

{{/* decant.foreignCdiCrd: the name of a CRD that shows that the cluster has CDI, or "". */}}
{{- define "decant.foreignCdiCrd" -}}
{{- $found := "" -}}
{{- range $name := list "datasources.cdi.kubevirt.io" "datavolumes.cdi.kubevirt.io" "cdis.cdi.kubevirt.io" -}}
  {{- if include "decant.isForeignCrd" (lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" $name) }}{{ $found = $name }}{{ end -}}
{{- end -}}
{{- $found -}}
{{- end -}}
