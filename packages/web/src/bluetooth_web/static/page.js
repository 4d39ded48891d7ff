// The server renders all HTML. This script reads the code from an invitation link, and replaces the
// parts of the page that the server reports as changed.
import { guarded, merge } from "./rows.js";

const byId = (id) => document.getElementById(id);

function readInvitation() {
  // The code is in the URL's fragment, which no server or proxy sees. It stays there for a reload,
  // and leaves the browser's history when it is used.
  const code = location.hash.slice(1);
  const forget = () => history.replaceState(null, "", location.pathname);
  if (!code || !byId("code")) return forget();
  byId("invited").onsubmit = forget;
  byId("code").value = code;
  byId("invited").hidden = !byId("known").hidden;
  byId("uninvited").hidden = true;
}

// Check whether the browser is already logged in, and go to `path` if so and there is no
// invitation. After a link from another site, the browser withholds its cookie (SameSite), but it
// does send the cookie with a request from this script.
async function findLogin(path) {
  const answer = await fetch("/", { method: "HEAD" }).catch(() => null);
  if (!answer?.ok) return;
  if (!byId("code")?.value) return location.replace(path);
  // Let the user choose: the invitation may be this browser's old one, or a new one for somebody
  // else.
  byId("invited").hidden = true;
  byId("known").hidden = false;
}

function swap(part, html) {
  const fresh = part.cloneNode(false);
  fresh.innerHTML = html;
  if (part.id === "live_heard") return merge(part, fresh);
  if (fresh.innerHTML === part.innerHTML) return;
  const focused = part.contains(document.activeElement) && document.activeElement.id;
  const typed = [...part.querySelectorAll("input")].filter((input) => input.value !== input.defaultValue);
  part.replaceChildren(...fresh.childNodes);
  for (const input of typed) if (byId(input.id)) byId(input.id).value = input.value;
  if (focused) byId(focused)?.focus();
}

let source, timer;

// Open the stream of changes, unless the page is hidden. The server sends an event each second, so
// six seconds of silence mean that the connection is lost.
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
    guarded(() => {
      for (const [id, html] of Object.entries(JSON.parse(event.data))) swap(byId(id), html);
      byId("offline").hidden = true;
    });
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
  guarded(() => (byId("offline").hidden = Boolean(answer?.ok)));
  connect();
}

readInvitation();
addEventListener("hashchange", readInvitation);
if (document.querySelector("[data-live]")) {
  connect();
  document.addEventListener("visibilitychange", connect);
}
if (byId("uninvited")) findLogin("/");
if (document.querySelector("[data-anonymous]")) findLogin(location.href);
if (document.querySelector("[data-retry]")) setTimeout(() => location.replace("/"), 3000);
