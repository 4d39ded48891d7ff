// The server renders everything. This takes the code from an invitation, and swaps changed parts.
const byId = (id) => document.getElementById(id);

function readInvitation() {
  if (!byId("code") || location.hash.length < 2) return;
  // The code is in the fragment, which no server or proxy sees. It leaves the history too.
  byId("code").value = location.hash.slice(1);
  history.replaceState(null, "", location.pathname);
  byId("invited").hidden = false;
  byId("uninvited").hidden = true;
}

function swap(part, html) {
  const fresh = part.cloneNode(false);
  fresh.innerHTML = html;
  if (fresh.innerHTML === part.innerHTML) return;
  const focused = part.contains(document.activeElement) && document.activeElement.id;
  const typed = [...part.querySelectorAll("input")].filter((it) => it.value !== it.defaultValue);
  part.replaceChildren(...fresh.childNodes);
  for (const input of typed) if (byId(input.id)) byId(input.id).value = input.value;
  if (focused) byId(focused)?.focus();
}

let source, timer;

// The server sends an event each second. A hidden page needs no connection.
function connect() {
  source?.close();
  clearTimeout(timer);
  if (document.hidden) return;
  const later = (seconds) => {
    clearTimeout(timer);
    timer = setTimeout(recover, seconds * 1000);
  };
  source = new EventSource(`${location.pathname}?live`);
  source.onmessage = (event) => {
    for (const [id, html] of Object.entries(JSON.parse(event.data))) swap(byId(id), html);
    byId("offline").hidden = true;
    later(6);
  };
  source.onerror = () => {
    source.close();
    later(1);
  };
  later(6);
}

async function recover() {
  const options = { method: "HEAD", signal: AbortSignal.timeout(4000) };
  const answer = await fetch(location.pathname, options).catch(() => null);
  if (answer?.status === 401) return location.reload();
  byId("offline").hidden = Boolean(answer?.ok);
  connect();
}

readInvitation();
addEventListener("hashchange", readInvitation);
if (document.querySelector("[data-live]")) {
  connect();
  document.addEventListener("visibilitychange", connect);
}
if (document.querySelector("[data-retry]")) setTimeout(() => location.replace("/"), 3000);
