"""The names of earlier releases. `_aliases` explains the tables.

A call that is valid in both its old and its present form has the present meaning.
"""

from draplugin._aliases import Aliases, Code
from draplugin._aliases import old_modules as old_modules

_HERE = "draplugin._deprecated"
_DRIVER = f"{_HERE}.driver"
_VALUES = f"{_HERE}.values"
_EXPLAIN = f"{_HERE}.explain"


def _in(module: str, names: str) -> dict[str, str | Code]:
    """Return the rows for names that have only moved to another module."""
    return {name: f"draplugin.{module}:{name}" for name in names.split()}


def has_old_recorder(recorder: object) -> bool:
    """Whether a program's own recorder has the method `dropped`."""
    classes = type(recorder).__mro__
    return any("dropped" in vars(c) for c in classes if not c.__module__.startswith("draplugin."))


_EFFECTS = ("NoSchedule", "NoExecute", "None")
_OMISSION = {"what": "item", "why": "reason"}
_TIMINGS = {
    "retry_first": "retry_initial",
    "retry_most": "retry_maximum",
    "health_redial": "health_reconnect",
}

NAMES: dict[str, dict[str, str | Code]] = {
    "draplugin": {
        "Drop": "draplugin:Omission",
        "NoRecorder": "draplugin:Recorder",
        "Site": Code(f"{_DRIVER}:Site", "draplugin.NodeEnvironment"),
        "terminated": "draplugin:wait_for_termination",
    },
    "draplugin.api": {
        **_in("api.claim", "AllocatedDeviceStatus AllocationResult CapacityRequirements"),
        **_in("api.claim", "DeviceAllocationConfiguration DeviceAllocationResult DeviceClaim"),
        **_in("api.claim", "DeviceClaimConfiguration DeviceConstraint DeviceDerivedAttribute"),
        **_in("api.claim", "DeviceRequest DeviceRequestAllocationResult DeviceSubRequest"),
        **_in("api.claim", "DeviceToleration ExactDeviceRequest NetworkDeviceData"),
        **_in("api.claim", "ResourceClaimConsumerReference ResourceClaimList ResourceClaimSpec"),
        **_in("api.claim", "ResourceClaimStatus ResourceClaimTemplateList"),
        **_in("api.claim", "ResourceClaimTemplateSpec"),
        **_in("api.codec", "QuantityText RawJson"),
        **_in("api.deviceclass", "CELDeviceSelector DeviceClassConfiguration DeviceClassSpec"),
        **_in("api.deviceclass", "DeviceSelector OpaqueDeviceConfiguration"),
        **_in("api.files", "FileError"),
        **_in("api.meta", "Condition ListMeta ObjectMeta OwnerReference"),
        **_in("api.nodes", "NodeSelector NodeSelectorRequirement NodeSelectorTerm"),
        **_in("api.slice", "CapacityRequestPolicy CapacityRequestPolicyRange Counter CounterSet"),
        **_in("api.slice", "Device DeviceAttribute DeviceCapacity DeviceCounterConsumption"),
        **_in("api.slice", "DeviceTaint ResourcePool ResourceSliceList ResourceSliceSpec"),
        **_in("api.versions", "from_v1 to_v1"),
        **_in("validation", "Cause validate"),
        "Misfit": "draplugin.api:DecodeProblem",
        "Verdict": "draplugin.validation:ValidationResult",
        "dumps": Code(f"{_HERE}.rawjson:dumps", "json.dumps"),
        "loads": Code(f"{_HERE}.rawjson:loads", "json.loads"),
        "merge": Code(f"{_HERE}.merge:merge", ""),
        "read_as": Code(f"{_VALUES}:read_as", "draplugin.api.read"),
        "read_documents": Code(f"{_VALUES}:read_documents", "draplugin.api.files.read_documents"),
        "read_file": Code(
            f"{_VALUES}:read_file", "draplugin.api.files.read_documents with the text of the file"
        ),
        "read_known": Code(f"{_VALUES}:read_known", "draplugin.api.reading.read_lenient"),
        "with_defaults": Code(
            f"{_HERE}.defaults:with_defaults",
            "draplugin.api.read, and then draplugin.api.write for a dict",
        ),
    },
    "draplugin.api.versions": {
        "SUPPORTED": "draplugin.api.versions:VERSIONS",
        "choose": "draplugin.api.versions:newest",
    },
    "draplugin.cel": {"Result": Code(f"{_HERE}.cel:Result", "draplugin.cel.Selector.matches")},
    "draplugin.cel.program": {
        "PatternError": "draplugin.cel.regex:PatternError",
        "Result": Code(f"{_HERE}.cel:Result", "draplugin.cel.Selector.matches"),
        "compiled": "draplugin.cel.regex:compile_pattern",
    },
    "draplugin.conformance.conftest": {"on_bench": "draplugin.conformance.conftest:harness"},
    "draplugin.driver.cdi": {
        "CorruptRecord": "draplugin.driver.cdi:CorruptFile",
        "Problem": Code(f"{_DRIVER}:Problem", "draplugin.driver.cdi.Store.corrupt_files"),
        "RELEASING": "draplugin.driver.cdi:UNPREPARING",
        "UNREADABLE": Code(f"{_DRIVER}:UNREADABLE", "draplugin.driver.cdi.Store.corrupt_files"),
        "with_requests": "draplugin.driver.claimservice:with_requests",
    },
    "draplugin.driver.claimservice": {
        "P": Code("draplugin.driver._files:P", ""),
        "T": Code("draplugin.driver._files:T", ""),
    },
    "draplugin.driver.metrics": {"NoRecorder": "draplugin:Recorder"},
    "draplugin.driver.slices": {"Drop": "draplugin:Omission", "cut": "draplugin:cut_string"},
    "draplugin.explain": {
        **_in("explain.cluster", "Node Pod PodClaim"),
        **_in("explain.eviction", "Eviction"),
        **_in("explain.matching", "DeviceId Status"),
        **_in("explain.rows", "Row"),
        "Asked": "draplugin.explain.report:RequestSummary",
        "Block": Code(f"{_EXPLAIN}:Block", "draplugin.api.claim.DeviceAllocationConfiguration"),
        "Explanation": Code(f"{_EXPLAIN}:Explanation", "draplugin.explain.report.Explanation"),
        "Given": Code(f"{_EXPLAIN}:Given", "draplugin.Allocation"),
        "Matcher": Code(f"{_EXPLAIN}:Matcher", "draplugin.explain.cluster.ClusterState.match"),
        "Outcome": Code(f"{_EXPLAIN}:Outcome", "draplugin.explain.allocator.Outcome"),
        "World": "draplugin.explain.cluster:ClusterState",
        "allocate": Code(f"{_EXPLAIN}:allocate", "draplugin.explain.allocator.allocate"),
        "explain": Code(f"{_EXPLAIN}:explain", "draplugin.explain.report.explain"),
        "explain_pod": Code(f"{_EXPLAIN}:explain_pod", "draplugin.explain.pod.explain_pod"),
        "world_of": "draplugin.explain.cluster:read_cluster",
    },
    "draplugin.testing": {
        "Answer": "draplugin.testing:PrepareResult",
        "Dialer": "draplugin.testing:PluginClient",
        "Info": "draplugin.testing:PluginInfo",
        "KubeletDevice": "draplugin.testing:PreparedDevice",
    },
    "draplugin.validation": {"Verdict": "draplugin.validation:ValidationResult"},
}
MEMBERS: dict[str, dict[str, str | Code]] = {
    "draplugin.api.claim:DeviceRequestAllocationResult": {
        "base_request": Code(f"{_VALUES}:Allocation", "the part of `request` before any slash")
    },
    "draplugin.api.claim:DeviceToleration": {"seconds": "toleration_seconds"},
    "draplugin.api.codec:DecodeError": {"misfits": "problems"},
    "draplugin.api.codec:RawJson": {
        "of": Code(f"{_VALUES}:Raw", "draplugin.api.codec.RawJson(json.dumps(value))")
    },
    "draplugin.cel.program:Selector": {
        "environment": Code(f"{_HERE}.cel:Selector", "draplugin.cel.environment.environment"),
        "evaluate": Code(f"{_HERE}.cel:Selector", "matches"),
        "max_cost": Code(
            f"{_HERE}.cel:Selector",
            "draplugin.cel.compile_new, which refuses a selector that could cost too much",
        ),
        "step": Code(f"{_HERE}.cel:Selector", "root"),
    },
    "draplugin.conformance.harness:Harness": {
        "cdi_names": "cdi_edits",
        "claim": "create_claim",
        "site": "environment",
    },
    "draplugin.driver.cdi:Store": {
        "begin_release": "begin_unprepare",
        "device_id": Code(f"{_DRIVER}:Store", "ids"),
        "finish_release": "finish_unprepare",
        "held": "prepared",
        "problems": Code(f"{_DRIVER}:Store", "corrupt_files"),
        "unreadable": "corrupt_files",
    },
    "draplugin.driver.metrics:Recorder": {"dropped": "omitted"},
    "draplugin.driver.model:Claim": {
        "raw": Code(f"{_DRIVER}:Claim", "resource_claim"),
        "value": "resource_claim",
    },
    "draplugin.driver.plugin:Plugin": {
        "at": Code(f"{_DRIVER}:Plugin", "draplugin.Plugin(environment, driver, handler, store)"),
        "cdi": "store",
        "info": Code(f"{_DRIVER}:Plugin", "draplugin.testing.PluginClient.get_info"),
        "node": Code(f"{_DRIVER}:Plugin", "draplugin.NodeEnvironment.node"),
        "notified": Code(f"{_DRIVER}:Plugin", "draplugin.testing.PluginClient.notify"),
    },
    "draplugin.driver.slices.publisher:Publication": {"drops": "omissions"},
    "draplugin.driver.slices.publisher:SlicePublisher": {
        "retract": Code(f"{_DRIVER}:SlicePublisher", "publish(None)"),
        "wish": "set_devices",
    },
    "draplugin.driver.slices.validate:Omission": {**_OMISSION},
    "draplugin.explain.cluster:ClusterState": {"places": "known_nodes"},
    "draplugin.explain.matching:Status": {
        "CAPACITY": "TOO_SMALL",
        "ELSEWHERE": "OTHER_NODE",
        "FREE": "AVAILABLE",
        "POOL": "BAD_POOL",
        "TAKEN": "IN_USE",
    },
    "draplugin.kube.api:Api": {
        "list_at": Code(
            f"{_HERE}.kube:Api",
            "`list_with_version`, with a query from draplugin.kube.api.selectors",
        )
    },
    "draplugin.kube.errors:ApiError": {"message": Code(f"{_HERE}.kube:ApiError", "str(error)")},
    "draplugin.kube.resources:Resource": {"at": "with_version"},
    "draplugin.testing.kubelet:FakeKubelet": {"healthy": "device_health"},
    "draplugin.testing.kubelet:RegisteredPlugin": {"dialer": "client"},
    "draplugin.testing.kubelet:Timings": {
        **_TIMINGS,
        "scaled": Code(f"{_DRIVER}:Timings", "dataclasses.replace"),
    },
}
CALLS: dict[str, dict[str, str] | Code] = {
    "draplugin.api.claim:DeviceRequestAllocationResult.__init__": Code(
        f"{_VALUES}:allocation",
        "keywords for all arguments after `device`",
        lambda args, _: (
            len(args) > 5 and (isinstance(args[5], str) or any(type(a) is bool for a in args[6:7]))
        ),
    ),
    "draplugin.api.claim:DeviceSubRequest.__init__": Code(
        f"{_VALUES}:subrequest",
        "keywords for all arguments",
        lambda args, kwargs: (
            isinstance(args[2], str)
            if len(args) > 2
            else len(args) > 1 and "device_class_name" in kwargs
        ),
    ),
    "draplugin.api.claim:ExactDeviceRequest.__init__": Code(
        f"{_VALUES}:exact_request",
        "keywords for all arguments after `count`",
        lambda args, _: len(args) > 5 and isinstance(args[5], bool | None),
    ),
    "draplugin.api.claim:DeviceToleration.__init__": {"seconds": "toleration_seconds"},
    "draplugin.api.claim:DeviceToleration.tolerates": Code(
        f"{_VALUES}:tolerates",
        "one argument, which is a draplugin.api.slice.DeviceTaint",
        lambda args, kwargs: len(args) + len(kwargs) == 4,
    ),
    "draplugin.api.codec:DecodeError.__init__": {"misfits": "problems"},
    "draplugin.api.slice:DeviceTaint.__init__": Code(
        f"{_VALUES}:taint",
        "the order `key`, `effect`, `value`",
        lambda args, kwargs: (
            (len(args) == 3 and "effect" in kwargs)
            or (len(args) > 3 and args[3] in _EFFECTS and args[2] not in _EFFECTS)
        ),
    ),
    "draplugin.cel.program:Selector.__init__": Code(
        f"{_HERE}.cel:selector",
        "draplugin.cel.compile_new or draplugin.cel.compile_stored",
        lambda args, kwargs: len(args) > 3 or "max_cost" in kwargs,
    ),
    "draplugin.driver.model:Claim.__init__": Code(
        f"{_DRIVER}:claim",
        "the keyword `resource_claim`",
        lambda args, kwargs: (
            kwargs.keys() & {"raw", "value"} or (len(args) > 7 and isinstance(args[7], dict))
        ),
    ),
    "draplugin.driver.plugin:Plugin.__init__": Code(
        f"{_DRIVER}:plugin",
        "draplugin.Plugin(environment, driver, handler, store)",
        lambda _, kwargs: "cdi" in kwargs,
    ),
    "draplugin.driver.slices.publisher:Publication.__init__": {"drops": "omissions"},
    "draplugin.driver.slices.publisher:SlicePublisher.__init__": Code(
        f"{_DRIVER}:publisher",
        "a subclass of draplugin.Recorder that overrides draplugin.Recorder.omitted",
        lambda _, kwargs: has_old_recorder(kwargs.get("recorder")),
    ),
    "draplugin.driver.slices.validate:Omission.__init__": _OMISSION,
    "draplugin.kube.reflector:Backoff.__init__": {"least": "minimum", "most": "maximum"},
    "draplugin.testing.kubelet:Timings.__init__": _TIMINGS,
}

ALIASES = Aliases(NAMES, MEMBERS, CALLS)
old_names = ALIASES.old_names
with_old_names = ALIASES.with_old_names
