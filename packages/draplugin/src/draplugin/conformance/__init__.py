"""A conformance suite that checks a DRA driver against the kubelet's contract.

    pytest --pyargs draplugin.conformance --driver mydriver:make

`make` is an async context manager that takes a `draplugin.NodeEnvironment` and runs the driver with
it. The API server is a real one, started from `KUBEBUILDER_ASSETS` or named by
`--driver-kubeconfig`. The kubelet is `draplugin.testing.FakeKubelet`. Each rule is one test.
The driver has to publish a pool that the suite's node can reach. There is only that one node, so
the suite cannot check that a driver leaves a network device alone while another node uses it.

With `--driver-hardware mydriver:hardware`, the suite also checks that `unprepare` restores the
hardware, even after a refusal, a kill or a reboot. `hardware` takes the `NodeEnvironment`, and
returns a value that describes the hardware's state, such as a dictionary. It is also called from
other threads, and while the driver is not running. `--driver-parameters JSON` sets the opaque
parameters of all claims.
"""

__all__: list[str] = []
