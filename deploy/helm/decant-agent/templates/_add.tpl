{{/*
decant-agent.add: prints a driver's manifests with the agent added to their DaemonSets and CSIDrivers.
It is the chart's only public template. README.md describes its arguments.
*/}}
{{- define "decant-agent.add" -}}
{{- include "decant-agent.checkArguments" . -}}
{{- $chart := index .root.Subcharts "decant-agent" -}}
{{- $enabled := $chart.Values.enabled -}}
{{- /* The traits stay without the agent, because they also apply to worker pods. */ -}}
{{- if not (or $enabled .traits) }}{{ .manifests }}
{{- else -}}
  {{- if and $enabled (semverCompare "<1.30.0-0" .root.Capabilities.KubeVersion.Version) -}}
    {{- fail (printf "decant-agent: Decant needs Kubernetes 1.30 or later, but this is %s. Set decant-agent.enabled=false." .root.Capabilities.KubeVersion.Version) -}}
  {{- end -}}
  {{- $settings := dict "values" $chart.Values "version" $chart.Chart.AppVersion "driver" .driver
        "bundle" (.bundle | default .driver) "namespace" (.namespace | default .root.Release.Namespace)
        "releaseNamespace" .root.Release.Namespace "plugin" .plugin "preStop" .preStop
        "traits" (.traits | default dict) -}}
  {{- range $text := regexSplit "(?m)^---([ \t].*)?$" .manifests -1 -}}
    {{- $object := fromYaml $text -}}
    {{- if $object.Error }}{{ fail (printf "decant-agent: \"manifests\" is not valid YAML: %s" $object.Error) }}{{ end -}}
    {{- $kind := $object.kind | default "" -}}
    {{- if or (eq $kind "CSIDriver") (and $enabled (eq $kind "DaemonSet")) -}}
      {{- include (printf "decant-agent.change%s" $kind) (set $settings "object" $object) -}}
      {{- $text = toYaml $object -}}
    {{- end -}}
    {{- if $object }}{{ printf "\n---\n%s\n" $text }}{{ end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- define "decant-agent.changeCSIDriver" -}}
{{- $annotations := .values.enabled | ternary (dict "bundle" (printf "%s/%s" .namespace .bundle)) (dict) -}}
{{- range $trait, $value := .traits }}{{ $_ := set $annotations $trait (toString $value) }}{{ end -}}
{{- include "decant-agent.setMetadata" (dict "object" .object "field" "annotations" "entries" $annotations) -}}
{{- end -}}

{{- define "decant-agent.changeDaemonSet" -}}
{{- $template := .object.spec.template -}}
{{- $pod := $template.spec -}}
{{- $ports := include "decant-agent.ports" . | fromJson -}}
{{- $sidecar := include "decant-agent.sidecar" (set . "ports" $ports) | fromYaml -}}
{{- include "decant-agent.checkDaemonSet" (set . "sidecar" $sidecar) -}}
{{- include (empty .plugin | ternary "decant-agent.addPreStopHooks" "decant-agent.makePluginNativeSidecar") . -}}

{{- /* The agent gets 30 seconds to stop, and the plugin keeps the time that it had. */ -}}
{{- $grace := kindIs "invalid" $pod.terminationGracePeriodSeconds | ternary 30 $pod.terminationGracePeriodSeconds -}}
{{- $_ := set $pod "terminationGracePeriodSeconds" (add $grace 30) -}}
{{- range $field, $items := $sidecar -}}
  {{- $_ := set $pod $field (concat (get $pod $field | default list) $items | uniq) -}}
{{- end -}}
{{- include "decant-agent.setMetadata" (dict "object" $template "field" "labels" "entries" (dict "bundle-name" .bundle)) -}}
{{- /* The ports are annotations, because with hostNetwork a containerPort could keep the pod off a node. */ -}}
{{- include "decant-agent.setMetadata" (dict "object" $template "field" "annotations" "entries" $ports) -}}
{{- end -}}

{{/*
decant-agent.ports: the ports as JSON, by the names of their annotations. The defaults depend on the driver's
name, so that drivers with hostNetwork can share a node. They are below the NodePorts and the ephemeral ports.
*/}}
{{- define "decant-agent.ports" -}}
{{- $first := mod (sha256sum .driver | adler32sum) 4000 | mul 2 | add 21000 -}}
{{- $ports := dict "agent-port" (int .values.port | default $first | toString) -}}
{{- if .values.metrics.enabled -}}
  {{- $_ := set $ports "metrics-port" (int .values.metrics.port | default (add1 $first) | toString) -}}
{{- end -}}
{{- toJson $ports -}}
{{- end -}}

{{/* decant-agent.setMetadata: sets labels or annotations, adding Decant's prefix to their keys. */}}
{{- define "decant-agent.setMetadata" -}}
{{- $metadata := .object.metadata | default dict -}}
{{- $entries := get $metadata .field | default dict -}}
{{- range $key, $value := .entries }}{{ $_ := set $entries (print "populator.cdi.kubevirt.io/" $key) $value }}{{ end -}}
{{- $_ := set .object "metadata" (set $metadata .field $entries) -}}
{{- end -}}
