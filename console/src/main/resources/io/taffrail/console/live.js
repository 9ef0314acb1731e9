// SPDX-License-Identifier: Apache-2.0
// Behaviour of all pages: live figures, search fields, dialogs and forms.

const refresher = document.getElementById("refresher");
const offline = document.getElementById("offline");
const isRefresh = (event) => event.detail.elt === refresher;
let focused = null; // link that had the focus in a region that is being replaced

document.addEventListener("htmx:configRequest", (event) => {
  if (isRefresh(event)) {
    event.detail.path = location.pathname + location.search;
    if (document.hidden) event.preventDefault();
  }
});

document.addEventListener("htmx:afterRequest", (event) => {
  const { status } = event.detail.xhr;
  if (isRefresh(event)) {
    offline.hidden = status !== 0;
    // The page has become another one, such as after its topic was deleted.
    if (status >= 400 && status < 500 && !document.querySelector("dialog[open]")) location.reload();
  } else if (status === 0) {
    const note = Object.assign(document.createElement("p"), { className: "note bad" });
    note.textContent = "The console does not answer. If this was a change, check whether it was made.";
    event.detail.target.replaceChildren(note);
  }
});

// Keeps a region that is unchanged, or in which the user is selecting text.
document.addEventListener("htmx:oobBeforeSwap", (event) => {
  const { target, fragment } = event.detail;
  const selection = getSelection();
  const selecting = !selection.isCollapsed && selection.containsNode(target, true);
  if (selecting || target.innerHTML === fragment.firstElementChild.innerHTML) {
    event.detail.shouldSwap = false;
  } else if (target.contains(document.activeElement)) {
    const href = document.activeElement.getAttribute("href");
    const index = [...target.querySelectorAll("a")].indexOf(document.activeElement);
    focused = { region: target.id, href, index };
  }
});

document.addEventListener("htmx:oobAfterSwap", () => {
  if (focused) {
    const links = [...document.getElementById(focused.region).querySelectorAll("a")];
    const same = (link) => link?.getAttribute("href") === focused.href;
    const before = links[focused.index];
    (same(before) ? before : (links.find(same) ?? before))?.focus({ preventScroll: true });
    focused = null;
  }
});

// A search field changes the address, so that the view can be shared.
for (const field of document.querySelectorAll("[data-filter]")) {
  field.addEventListener("input", () => {
    const url = new URL(location);
    const value = field.type === "checkbox" ? (field.checked ? "1" : "") : field.value;
    url.searchParams.delete("page");
    url.searchParams.delete(field.name);
    if (value) url.searchParams.set(field.name, value);
    history.replaceState(null, "", url);
    htmx.trigger(refresher, "refresh");
  });
}

document.addEventListener("keydown", (event) => {
  const search = document.querySelector("input[type=search]");
  if (event.key === "/" && search && !event.target.closest("input, textarea, select, dialog")) {
    event.preventDefault();
    search.focus();
  }
});

document.addEventListener("click", (event) => {
  const { open, close } = event.target.dataset;
  if (open) {
    const dialog = document.getElementById(open);
    dialog.querySelector(".outcome").replaceChildren();
    dialog.showModal();
  } else if (close !== undefined) {
    event.target.closest("dialog").close();
  }
});

// An outcome, such as a preview with its button, holds only for the values that were sent.
document.addEventListener("input", (event) =>
  event.target.form?.querySelector(".outcome")?.replaceChildren(),
);

// Shows the fields that belong to a choice.
for (const choice of document.querySelectorAll("[data-switch]")) {
  const show = () => {
    for (const label of choice.form.querySelectorAll("[data-when]")) {
      label.hidden = label.control.disabled = label.dataset.when !== choice.value;
    }
  };
  choice.addEventListener("change", show);
  show();
}
