<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import static io.taffrail.console.pages.ConsoleFormat.*
@import gg.jte.Content
@import io.taffrail.console.pages.ConsolePageFrame
@param ConsolePageFrame frame
@param String title
@param Content content
@param boolean live = true
@param boolean charts = false
@param boolean retry = false
<!DOCTYPE html>
<html lang="en">
<head>
  <meta charset="utf-8">
  <meta name="viewport" content="width=device-width, initial-scale=1">
  <meta name="htmx-config" content='{"allowEval": false, "allowScriptTags": false, "includeIndicatorStyles": false, "historyEnabled": false, "attributesToSettle": [], "responseHandling": [{"code": ".*", "swap": true}]}'>
  @if(retry)<meta http-equiv="refresh" content="3">@endif
  <base href="${frame.base()}">
  <title>${title} · ${frame.cluster()} · Taffrail</title>
  <link rel="icon" href="./assets/icon.svg">
  <link rel="stylesheet" href="./assets/uPlot.min.css">
  <link rel="stylesheet" href="./assets/console.css">
  <script defer src="./assets/htmx.min.js"></script>
  <script type="module" src="./assets/live.js"></script>
  @if(charts)
    <script defer src="./assets/uPlot.iife.min.js"></script>
    <script type="module" src="./assets/charts.js"></script>
  @endif
</head>
<body data-cluster="${frame.clusterId()}">
<a class="skip" href="#main">Skip to content</a>
<header>
  <span class="brand"><img src="./assets/icon.svg" alt="" width="24" height="24">Taffrail</span>
  @if(!frame.path().equals("/sign-in"))
    <nav aria-label="Sections">
      @template.part.tab(href = "./", label = "Cluster", current = frame.section().equals("/"))
      @template.part.tab(href = "./topics", label = "Topics", current = frame.section().equals("/topics"))
      @template.part.tab(href = "./groups", label = "Groups", current = frame.section().equals("/groups"))
      @template.part.tab(href = "./queues", label = "Queues", current = frame.section().equals("/queues"))
      @template.part.tab(href = "./access", label = "Access", current = frame.section().equals("/access"))
    </nav>
  @endif
  <div class="who">
    <span id="cluster-name" class="badge accent" title="Cluster ${frame.clusterId()}">${frame.cluster()}</span>
    @if(frame.readOnly())<span class="badge">read-only</span>@endif
    @if(!frame.user().isEmpty())<span>${name(frame.user())}</span><button hx-post="./sign-out" hx-swap="none">Sign out</button>@endif
  </div>
</header>
<div role="status">
  <p id="offline" class="banner" hidden><strong></strong> The figures on this page are old.</p>
  <div id="outage" hx-swap-oob="true">
    @if(frame.oldSince().isPresent())
      <p class="banner"><strong>The cluster does not answer.</strong> These figures are old: from ${time(frame.oldSince().get())} UTC. ${frame.outage()}</p>
    @endif
  </div>
</div>
<main id="main" tabindex="-1">${content}</main>
@if(live)
  <%-- Each answer replaces the elements that have hx-swap-oob. --%>
  <div id="refresher" hx-get="" hx-trigger="every 1s, refresh" hx-swap="none" hx-sync="this:queue last" hx-request='{"timeout": 10000}'></div>
@endif
</body>
</html>
