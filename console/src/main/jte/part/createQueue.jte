<%-- SPDX-License-Identifier: Apache-2.0 --%>
@import io.taffrail.console.pages.ConsolePageFrame
@import io.taffrail.console.pages.QueueForm
@param ConsolePageFrame frame
@template.part.dialog(frame = frame, id = "create", title = "Create a queue", action = "./queues/create", submit = "Create", content = @`
  <input type="hidden" name="preview" value="yes">
  <div class="row">
    <label>Name<input name="name" required maxlength="185" spellcheck="false"></label>
    <label>Topic with its tasks<input name="topic" required maxlength="190" spellcheck="false"></label>
  </div>
  <div class="row">
    <label>Start with<select name="from"><option value="earliest">the oldest record</option><option value="latest">new records only</option></select></label>
    <label>Order<select name="order"><option value="none">none</option><option value="key">by key</option></select></label>
  </div>
  <label>Dead-letter topic, which is created if it is missing<input name="deadTopic" maxlength="190" placeholder="NAME.dead" spellcheck="false"></label>
  <div class="fields">
    @for(QueueForm.Field field : QueueForm.FIELDS)
      <label>${field.label()}<input name="${field.setting().key()}" placeholder="${field.placeholder()}" spellcheck="false"></label>
    @endfor
  </div>
  <p class="muted">
    Times need a unit, as in 30s. Attempts and timeout can be <code>unlimited</code>. The topics and the order cannot be changed later.
    A queue with the name of a deleted one takes over its dead letters. If it starts with the oldest record, it also takes over the unfinished jobs.
  </p>
`)
