{{- /* Refuses values that contradict protection.enabled, and refuses to disable a feature that is in use. */ -}}
{{- include "decant.check" . }}
{{- $disabled := include "decant.disabledFeatures" . | splitList " " }}
{{- if and .Release.IsInstall .Values.protection.enabled (not .Values.crds.enabled) }}
  {{- fail "protection.enabled=true would install CRDs despite crds.enabled=false. Remove protection.enabled: the feature is on by default" }}
{{- end }}
{{- if has "protection" $disabled }}
  {{- if .Values.vmexport.enabled }}{{ fail "vmexport.enabled needs exports. Remove protection.enabled=false" }}{{ end }}
  {{- range $kind := list "WorkloadSnapshot" "WorkloadRestore" "VolumeExport" }}
    {{- if $.Capabilities.APIVersions.Has (printf "protection.decant.dev/v1alpha1/%s" $kind) }}
      {{- range (lookup "protection.decant.dev/v1alpha1" $kind "" "").items }}
        {{- fail (printf "protection.enabled=false would leave %s %s/%s without a controller. Delete it first" $kind .metadata.namespace .metadata.name) }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- if and (has "cdi" $disabled) (.Capabilities.APIVersions.Has "cdi.kubevirt.io/v1beta1/DataVolume") }}
  {{- range (lookup "cdi.kubevirt.io/v1beta1" "DataVolume" "" "").items }}
    {{- if has "populator.cdi.kubevirt.io/claim-protection" (.metadata.finalizers | default list) }}
      {{- fail (printf "DataVolume %s/%s has Decant's finalizer, which a populator-only installation cannot remove. Set cdi.enabled=true" .metadata.namespace .metadata.name) }}
    {{- end }}
  {{- end }}
{{- end }}
