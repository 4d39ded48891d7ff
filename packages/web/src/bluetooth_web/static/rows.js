// Updates the list of devices that the radio has discovered. A tap on a row pairs that device, so
// no row may move while the user is about to tap it.
const SETTLING = 700; // milliseconds for which a new or moved row ignores taps
const rows = (list) => [...list.querySelectorAll("button")];
const since = new WeakMap();
let latest;

// Update `list` from the newly rendered `fresh` without moving a row. A row keeps its place even if
// its device is gone or turns out to be a controller. While the section "Other devices" is open, no
// row is added above it.
export function merge(list, fresh) {
  const fold = list.querySelector("details");
  latest = fresh;
  if (!fold || !fresh.querySelector("details")) return list.replaceChildren(...fresh.cloneNode(true).childNodes);
  const wanted = new Map(rows(fresh).map((row) => [row.id, row]));
  const controllers = new Set(rows(fresh.querySelector("#first")).map((row) => row.id));
  for (const row of rows(list)) {
    const next = wanted.get(row.id);
    row.disabled = next?.disabled ?? true;
    if (next && next.innerHTML !== row.innerHTML) row.innerHTML = next.innerHTML;
    wanted.delete(row.id);
  }
  for (const row of wanted.values()) {
    const isFolded = fold.open || row.closest("details");
    list.querySelector(isFolded ? "#others" : "#first").append(row.cloneNode(true));
  }
  const hasController = rows(fold).some((row) => controllers.has(row.id));
  const usual = fresh.querySelector("summary").textContent;
  fold.querySelector("summary").textContent = hasController ? "New controller: tap here" : usual;
}

// Run `change`, and note which device rows and Cancel button it has moved or added, so that they
// ignore taps for a moment. Any change can move them, such as a notice at the top of the page.
export function guarded(change) {
  const controls = () => [...document.querySelectorAll("#live_heard button, #cancel")];
  const before = new Map(controls().map((button) => [button.id, button.getBoundingClientRect().top]));
  change();
  for (const button of controls()) {
    if (before.get(button.id) !== button.getBoundingClientRect().top) since.set(button, performance.now());
  }
}

addEventListener("click", (event) => {
  const button = event.target.closest("button");
  const isTap = event.detail > 0;
  if (isTap && performance.now() - since.get(button) < SETTLING) event.preventDefault();
});

// When the user closes "Other devices", move the controllers in that section to the top.
addEventListener("toggle", ({ target }) => {
  if (target.open || !latest || !target.isConnected) return;
  guarded(() => target.closest("form").replaceChildren(...latest.cloneNode(true).childNodes));
  document.querySelector("summary")?.focus();
}, true);
