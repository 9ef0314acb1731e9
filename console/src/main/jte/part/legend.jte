<%-- SPDX-License-Identifier: Apache-2.0 --%>
<p class="legend">
  <span><i class="mark leader"></i>leader</span><span><i class="mark follower"></i>in sync</span><span><i class="mark behind"></i>out of sync</span>
  <span><i class="mark adding"></i>moving here</span><span><i class="mark removing"></i>moving away</span>
</p>
