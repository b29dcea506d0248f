{{- include "decant.check" . }}
{{- if and .Values.volumePopulators.enabled (.Capabilities.APIVersions.Has "populator.storage.k8s.io/v1beta1/VolumePopulator") }}
{{- /* Leave them out if an administrator has registered the kinds: Helm cannot adopt those objects. */}}
{{- $theirs := false }}
{{- range (lookup "populator.storage.k8s.io/v1beta1" "VolumePopulator" "" "").items }}
  {{- if and (eq .sourceKind.group "populator.cdi.kubevirt.io") (ne (dig "annotations" "meta.helm.sh/release-name" "" .metadata) $.Release.Name) }}{{ $theirs = true }}{{ end }}
{{- end }}
{{- if not $theirs }}
{{- include "decant.objects" (dict "root" . "file" "optional/volumepopulators.yaml") }}
{{- end }}
{{- end }}
