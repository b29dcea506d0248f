{{- include "decant.check" . }}
{{- if .Values.csi.enabled }}
{{- range list "csidriver" "rbac" "storageclass" }}
{{- include "decant.objects" (dict "root" $ "file" (printf "csi/%s.yaml" .)) }}
{{- end }}
{{- if .Capabilities.APIVersions.Has "snapshot.storage.k8s.io/v1/VolumeSnapshotClass" }}
{{- /* Leave it out if an administrator created one: Helm cannot adopt it, and a second one would be ambiguous. */}}
{{- $ours := false }}
{{- $theirs := false }}
{{- range (lookup "snapshot.storage.k8s.io/v1" "VolumeSnapshotClass" "" "").items }}
  {{- $named := eq .metadata.name "decant" }}
  {{- if and $named (eq (dig "annotations" "meta.helm.sh/release-name" "" .metadata) $.Release.Name) }}{{ $ours = true }}
  {{- else if or $named (eq .driver "csi.decant.dev") }}{{ $theirs = true }}{{ end }}
{{- end }}
{{- if or $ours (not $theirs) }}
{{- include "decant.objects" (dict "root" . "file" "optional/snapshotclass.yaml") }}
{{- end }}
{{- end }}
---
{{ include "decant.workload" (dict "root" . "file" "csi/daemonset.yaml" "values" .Values.csi) }}
{{- end }}
