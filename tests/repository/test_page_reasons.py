"""The page chooses its sentences by the operator's reasons, and those that it knows do exist."""

import re

import bluezclient
import pytest
from bluetooth_operator.kinds.reasons import Reason
from bluetooth_operator.plan.pairing.phases import RETRIED
from bluetooth_web import words

SENTENCES = [*words._OF_RADIOS.items(), *words._OF_CONTROLLERS.items(), *words._OF_PAIRINGS.items()]


@pytest.mark.parametrize(("reason", "sentence"), SENTENCES)
def test_each_sentence_is_for_a_real_reason_and_names_no_field_file_or_command(reason, sentence):
    assert reason in {*Reason, *bluezclient.Reason}
    assert not re.search(r"docs/|spec\.|status\.|kubectl|Secret|DaemonSet|\bpod|rfkill", sentence)


@pytest.mark.parametrize("reason", sorted({*RETRIED} - {Reason.BOND_NOT_SAVED}))
def test_a_pairing_that_can_be_tried_again_tells_the_user_what_to_do(reason):
    assert re.search("Hold its pairing buttons|type the PIN", words.state_of_pairing(reason))
