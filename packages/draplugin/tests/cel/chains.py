"""Long and deep selectors, with the results of Kubernetes' CEL library for rows.DEVICE."""

D = 'device.attributes["dra.example.com"]'
ZEROS = "0" * 4400
LOOP = "lists.range(90000).size() > 0"


def joined(operator, term, count, *last):
    return operator.join([term] * count + [*last])


def inside(before, innermost, after, count):
    return before * count + innermost + after * count


#: A name, the expression, its result in the scheduler, and whether a new object can have it.
CHAINS = (
    ("1,700 times and", joined("&&", "true", 1700), "true", True),
    ("2,040 times or", joined("||", "1>2", 2040, "true"), "true", True),
    ("11 KiB", joined("&&", "true", 1900), "true", False),
    ("96 KiB", joined("&&", "true", 16_000), "true", False),
    ("too costly", joined("&&", LOOP, 12), "error", False),
    ("an error before true", f"{D}.nope||" + joined("||", "1>2", 1700, "true"), "true", True),
    ("an error before false", f"{D}.nope||" + joined("||", "1>2", 1700), "error", True),
    ("an error after false", joined("&&", "true", 1600, "false", f"{D}.nope"), "false", True),
    ("a text among booleans", joined("&&", "true", 1600, f"{D}.model", "true"), "error", True),
    ("a type error", joined("&&", "true", 1600, "1"), "compile error", False),
    ("249 sums", joined("+", "1", 250) + ">0", "true", True),
    ("250 sums", joined("+", "1", 251) + ">0", "compile error", False),
    ("1,700 sums", joined("+", "1", 1700) + ">0", "compile error", False),
    ("250 comparisons", joined("==", "true", 251), "true", True),
    ("251 comparisons", joined("==", "true", 252), "compile error", False),
    ("250 selections", D + ".a" * 248, "error", False),
    ("251 selections", D + ".a" * 249, "compile error", False),
    ("250 conditions", "false?false:" * 249 + "true", "true", True),
    ("251 conditions", "false?false:" * 250 + "true", "compile error", False),
    ("sums in parentheses", inside("(", joined("+", "1", 200), ")", 200) + ">0", "true", True),
    ("sums of sums", inside("(", "1", "+1" * 100 + ")", 3) + ">0", "compile error", False),
    ("124 right operands", inside("true==(", "true", ")", 124), "true", True),
    ("125 right operands", inside("true==(", "true", ")", 125), "compile error", False),
    ("deep logic", inside("!(1>2||true&&", f"has({D}.ok)", "&&true||1>2)", 120), "true", True),
    ("deeper logic", inside("!(false||true&&", "true", "&&true||false)", 248), "true", True),
    ("4,400 zeros", f"int('{ZEROS}1') == {ZEROS}1", "true", True),
    ("4,400 nines", f"uint('{'9' * 4400}') == 1u", "compile error", False),
    ("a long duration", f"duration('{ZEROS}1.5{ZEROS}s') == duration('1500ms')", "true", True),
    ("3,000 negations", "!" * 3000 + "true", "true", True),
    (
        "variables that read each other",
        "cel.bind(a,1," + inside("cel.bind(a,a" + "*1" * 190 + ",", "a>0", ")", 25) + ")",
        "true",
        True,
    ),
)
