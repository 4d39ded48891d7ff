"""Each suggestion of lint, applied as printed, gives the object that its author meant."""

import json
import re

import pytest
from draplugin._cli import common
from draplugin.api._files import read_documents
from draplugin.explain._lint import Context, lint


def parse(text):
    (document,) = read_documents(text)
    assert not document.problem
    return document.object


def thing(kind, rest, version="resource.k8s.io/v1", name="it"):
    return f"{{apiVersion: {version}, kind: {kind}, metadata: {{name: {name}}}, {rest}}}"


def claim(request, version="v1", more=""):
    return thing(
        "ResourceClaim",
        f"spec: {{devices: {{requests: [{{{request}}}], {more}}}}}",
        f"resource.k8s.io/{version}",
    )


def exactly(fields):
    return claim(f"name: r, exactly: {{deviceClassName: pads, {fields}}}")


def selecting(expression):
    whole = f"has(@.name) && {expression}".replace("@", 'device.attributes["pads.example.com"]')
    return exactly(f"selectors: [{{cel: {{expression: {json.dumps(whole)}}}}}]")


def pod_spec(entry, resources="{claims: [{name: 'y'}]}"):
    return f"spec: {{resourceClaims: [{{name: 'y', {entry}}}], containers: [{{name: a, image: a, resources: {resources}}}]}}"


def pod(*arguments):
    return thing("Pod", pod_spec(*arguments), "v1")


def deployment(entry, strategy="{type: Recreate, rollingUpdate: null}"):
    template = f"{{metadata: {{labels: {{a: b}}}}, {pod_spec(entry)}}}"
    return thing(
        "Deployment",
        f"spec: {{strategy: {strategy}, selector: {{matchLabels: {{a: b}}}}, template: {template}}}",
        "apps/v1",
    )


OLD, REQUEST, NAMED = (
    "resource.k8s.io/v1alpha2",
    "name: device, exactly: {deviceClassName: pads}",
    "resourceClaimTemplateName: gamepad",
)
SELECTORS = """selectors: [{cel: {expression: 'device.driver == "pads.example.com"'}}]"""
CLASS = thing("DeviceClass", f"spec: {{{SELECTORS}}}")
TEMPLATE = thing(
    "ResourceClaimTemplate",
    f"spec: {{spec: {{devices: {{requests: [{{{REQUEST}}}]}}}}}}",
    name="gamepad",
)
DEVICE = r'{name: a, attributes: {name: {string: "Pad  1\u200d"}}, taints: [{key: pads.example.com/disconnected, effect: NoExecute}]}'
SLICE = thing(
    "ResourceSlice",
    f"spec: {{driver: pads.example.com, nodeName: a, pool: {{name: a, resourceSliceCount: 1}}, devices: [{DEVICE}]}}",
)
PAD, OPAQUE = (
    selecting(r'@.name == "Pad  1\u200d"'),
    "driver: pads.example.com, parameters: {a: '1e3'}",
)
CONFIGURED = claim(REQUEST, more=f"config: [{{requests: [device], opaque: {{{OPAQUE}}}}}]")
TOLERANT = exactly(
    "tolerations: [{key: pads.example.com/disconnected, operator: Exists, effect: NoSchedule}]"
)

# The message has the new part: what was written, and what was meant.
BLOCKS = {
    "no exactly": (claim("name: 'n', deviceClassName: pads"), claim("name: 'n', exactly: {deviceClassName: pads}")),
    "empty exactly": (claim("name: device, exactly: null, deviceClassName: pads"), claim(REQUEST)),
    "beside exactly": (claim("name: r, exactly: {deviceClassName: pads}, count: 2"), exactly("count: 2")),
    "empty opaque": (claim(REQUEST, more=f"config: [{{requests: [device], opaque: null, {OPAQUE}}}]"), CONFIGURED),
    "empty cel": (exactly("selectors: [{cel: null, expression: 'true'}]"), exactly("selectors: [{cel: {expression: 'true'}}]")),
    "value": (selecting('// the blue one\n@.name == "pad 1\\u200d"'), PAD),
    "three quotes": (selecting(r'@.name == """pad 1\u200d"""'), PAD),
    "driver in a selector": (CLASS.replace("example", "exampel"), CLASS),
    "class of 1.26": (thing("ResourceClass", "driverName: pads.example.com", "resource.k8s.io/v1alpha1"), CLASS),
    "class of 1.30 as v1": (thing("ResourceClass", "driverName: pads.example.com"), CLASS),
    "claim of 1.30": (thing("ResourceClaim", "spec: {resourceClassName: pads, allocationMode: Immediate}", OLD), claim(REQUEST)),
    "template of 1.30": (thing("ResourceClaimTemplate", "spec: {spec: {resourceClassName: pads}}", OLD, "gamepad"), TEMPLATE),
    "pod of 1.30": (pod(f"source: {{{NAMED}}}"), pod(NAMED)),
    "Deployment of 1.30": (deployment(f"source: {{{NAMED}}}"), deployment(NAMED)),
    "class of 1.31": (thing("DeviceClass", f"spec: {{suitableNodes: {{nodeSelectorTerms: []}}, {SELECTORS}}}", "resource.k8s.io/v1alpha3"), CLASS),
    "claim of 1.31": (claim("name: device, deviceClassName: pads", "v1alpha3"), claim(REQUEST)),
    "claim of 1.32": (claim("name: device, deviceClassName: pads", "v1beta1"), claim(REQUEST)),
    "claim of 1.33": (claim(REQUEST, "v1beta2"), claim(REQUEST)),
}  # fmt: skip
# The message has words: what was meant, the part that the user takes from it, and the mistake.
WORDS = {
    "kind": (CLASS, "DeviceClass", "Deviceclass"),
    "attribute": (selecting("true").replace("name)", "name )"), "name ", "nmae "),
    "domain": (PAD, "pads.example.com", "pad.example.com"),
    "driver of parameters": (CONFIGURED, "pads.example.com", "pad.example.com"),
    "taint": (TOLERANT, "pads.example.com/disconnected", "disconected"),
    "effect": (TOLERANT, "effect: NoSchedule", ""),
    "template": (pod(NAMED), "gamepad", "gamepads"),
    "field for a template": (pod(NAMED), "resourceClaimTemplateName", "resourceClaimName"),
    "unused claim": (pod(NAMED, '{claims: [{name: "y"}]}'), 'claims: [{name: "y"}]', ""),
    "rolling update": (deployment(NAMED), "type: Recreate", "type: RollingUpdate"),
}


def findings(obj):
    report = lint(obj, Context.of(map(parse, (SLICE, TEMPLATE))))
    return (*report.errors, *report.warnings)


def applied(obj, cause):
    first, *lines = map(common.clean, cause.message.splitlines())
    new = parse("\n".join(lines)) if lines else first.partition("; write: ")[2]
    if "replace the object" in first:
        return new
    *steps, last = (int(it) if it.isdigit() else it for it in re.findall(r"\w+", cause.field))
    parent = obj
    for step in steps:
        parent = parent[step]
    parent[last] = new
    return obj


@pytest.mark.parametrize(("written", "meant"), BLOCKS.values(), ids=BLOCKS)
def test_a_printed_part_gives_the_meant_object(written, meant):
    corrected = applied(parse(written), findings(parse(written))[0])
    assert (corrected, findings(corrected)) == (parse(meant), ())


@pytest.mark.parametrize(("meant", "right", "wrong"), WORDS.values(), ids=WORDS)
def test_the_suggested_words_give_the_meant_object(meant, right, wrong):
    messages = " ".join(it.message for it in findings(parse(meant.replace(right, wrong))))
    assert re.search(rf"(`|use |set ){re.escape(right.strip())}(`|$)", messages), messages
    assert findings(parse(meant)) == ()


def test_parameters_of_1_30_are_not_dropped_without_a_word():
    written = thing("ResourceClaim", "spec: {resourceClassName: a, parametersRef: {name: b}}", OLD)
    assert "parametersRef is gone" in findings(parse(written))[0].message
    assert "into the claim" in findings(parse(thing("ResourceClaimParameters", "", OLD)))[0].message


@pytest.mark.api
def test_the_server_accepts_each_meant_object_and_refuses_what_lint_calls_too_costly(
    kubectl, namespace
):
    create = ("create", "--dry-run=server", "--validate=strict", "-n", namespace, "-f-")
    meant = {it for _, it in BLOCKS.values()} | {it for it, _, _ in WORDS.values()}
    assert kubectl(*create, stdin="".join(f"---\n{it}\n" for it in meant)).count("created") == len(
        meant
    )
    costly = selecting(
        "device.attributes.all(a, device.attributes[a].all(b, device.attributes.all(c, device.attributes[c].all(d, b != d))))"
    )
    assert findings(parse(costly))[0].reason == "FieldValueForbidden"
    with pytest.raises(Exception, match="Forbidden: too complex"):
        kubectl(*create, stdin=f"---\n{costly}")
