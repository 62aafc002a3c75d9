// @ts-check
// Explains the words of the page.
import { link } from "./address.js";
import { card, h, table, update } from "./dom.js";
import { badge } from "./findings.js";

const states = {
  led: "A leader has confirmed its address, and has not fallen silent.",
  down: "A leader is expected, and none works.",
  unknown: "journald can't see the election or its leader, so the last known leader may be gone.",
  "not-wanted": "Nobody leads, and no leader is expected.",
  confirmed: "A leader works, and its address is known.",
  granted: "A candidate was elected, and has not confirmed its address yet.",
  observed: "A target that journald only watches shows a leader.",
  idle: "A job waits for its next run.",
  vacant: "Nobody leads.",
  released: "The leader has stepped down, and nobody has followed yet.",
  lapsed: "The leader has stopped renewing its lease.",
  ended: "The election is over, and needs no leader.",
};

const terms = {
  Component: "A role that has one leader at a time. The components of a group share their candidates.",
  Health: "The result of the leader's own checks. An unhealthy leader is told to step down if a standby is healthy.",
  "Observed only": "Another system holds the election. journald reads its lock, and can't move or pause it.",
  "Term and epoch": "A term is one period of leadership. Its epoch is higher than all before, so a database can fence a former leader by it.",
  "Failover and handover": "In a failover the leader has failed. In a handover it has stepped down in order.",
  Downtime: "The time from when the old leader is last known to have worked until the next one works.",
  Mute: "Announced maintenance. Alerts that begin during it page only if they are still open at its end.",
  Target: "An object in Kubernetes or ZooKeeper in which clients find the leader.",
};

export class HelpView {
  title = "Help";

  /** @param {import("./page.js").Host} host */
  constructor(host) {
    update(host.root,
      h("div", { class: "title" }, h("h1", {}, "Help")),
      card("Finding out what happened",
        h("p", {}, "Open a component to read why its leader has changed. To see the past, type a time such as 03:12 or -15m at the top, ",
          "or click into the timeline. Times are in the zone of your browser, unless you press UTC."),
        h("p", {}, h("a", { href: link({ view: "status" }) }, "The status of journald"), " shows whether it can see and write everything. ",
          h("code", {}, "journald help"), " lists the commands.")),
      card("States", table(["State", "Meaning"], Object.entries(states).map(([state, text]) => [state, badge(state), text]))),
      card("Words", table(["Word", "Meaning"], Object.entries(terms).map(([word, text]) => [word, word, text]))));
  }

  note() {
    return false;
  }

  async read() {
    return undefined;
  }
}
