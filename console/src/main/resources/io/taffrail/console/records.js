// SPDX-License-Identifier: Apache-2.0
// Fills the list of records from the events of a search or a tail. The server has escaped their HTML.

const MOST_ROWS = 500;
const [list, status, progress, end, stop, pause] = [
  "records",
  "status",
  "progress",
  "end",
  "stop",
  "pause",
].map((id) => document.getElementById(id));
const source = new EventSource(list.dataset.events);
let held = null; // rows that have arrived during a pause

const parse = (html) => [...new DOMParser().parseFromString(html, "text/html").body.children];

function finish() {
  source.close();
  progress.hidden = true;
  (stop ?? pause).hidden = true;
}

function fail(text) {
  finish();
  end.replaceChildren(
    Object.assign(document.createElement("p"), { className: "note bad", textContent: text }),
  );
}

function prepend(rows) {
  list.prepend(...rows);
  [...list.children].slice(MOST_ROWS).forEach((row) => row.remove());
  rows.forEach((row) => htmx.process(row));
}

// Rows that stay are not touched, so that they remain open and keep the focus.
source.addEventListener("rows", ({ data }) => {
  const rows = parse(data);
  const ids = new Set(rows.map((row) => row.id));
  [...list.children].filter((row) => !ids.has(row.id)).forEach((row) => row.remove());
  rows.forEach((row, index) => {
    if (list.children[index]?.id !== row.id) list.insertBefore(row, list.children[index] ?? null);
  });
  htmx.process(list);
});

source.addEventListener("newer", ({ data }) => {
  if (held) held = [...parse(data), ...held].slice(0, MOST_ROWS);
  else prepend(parse(data));
});

source.addEventListener("status", ({ data }) => (status.textContent = held ? `Paused. ${data}` : data));
source.addEventListener("progress", ({ data }) => (progress.value = Number(data)));
source.addEventListener("failure", ({ data }) => fail(data));
source.addEventListener("error", () => fail("The connection to the console broke. Load the page again."));
source.addEventListener("end", ({ data }) => {
  finish();
  end.replaceChildren(...parse(data));
});

stop?.addEventListener("click", () => {
  finish();
  status.textContent = `Stopped. ${status.textContent}`;
});

pause?.addEventListener("click", () => {
  if (held) prepend(held);
  held = held ? null : [];
  pause.textContent = held ? "Resume" : "Pause";
});

// A page that the browser keeps for its back button must not go on reading.
addEventListener(
  "pagehide",
  () => source.readyState !== EventSource.CLOSED && fail("Stopped. Load the page again."),
);
