<%-- SPDX-License-Identifier: Apache-2.0 --%>
@param String id
@param String title
@param String series
@param String unit
@param String points
<section class="card">
  <h2>${title}</h2>
  <div class="chart" role="img" aria-label="${title}, over the last 15 minutes" data-points="${id}" data-series="${series}" data-unit="${unit}"></div>
  <span id="${id}" hx-swap-oob="true" hidden>${points}</span>
</section>
