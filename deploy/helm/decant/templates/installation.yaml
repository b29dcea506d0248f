{{- /*
Refuses a second installation. As in populator/runtime/process/other_installation.h, an installation is a namespace with
the ServiceAccount decant-controller. One that exists already can always be upgraded.
*/ -}}
{{- include "decant.check" . }}
{{- $others := list }}
{{- with lookup "v1" "ServiceAccount" .Release.Namespace "decant-controller" }}
  {{- $release := dig "annotations" "meta.helm.sh/release-name" $.Release.Name .metadata }}
  {{- if ne $release $.Release.Name }}{{ $others = list (printf "%s, by the release %s" .metadata.namespace $release) }}{{ end }}
{{- else }}
  {{- range (lookup "v1" "ServiceAccount" "" "").items }}
    {{- if and (eq .metadata.name "decant-controller") (eq (dig "labels" "app.kubernetes.io/part-of" "" .metadata) "decant") }}
      {{- $others = append $others .metadata.namespace }}
    {{- end }}
  {{- end }}
{{- end }}
{{- with $others }}
  {{- fail (printf "Decant is already installed in namespace %s, and a cluster can have only one installation. A CSI driver's chart should include decant-agent instead of decant; see deploy/docs/tasks/embedding.md" (first .)) }}
{{- end }}
