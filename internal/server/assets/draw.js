// @ts-check
// Draws the lanes of the timeline. uPlot or d3 would replace about 90 lines, at the price of a bundler and a generated file.
import { printable } from "./dom.js";
import { zoneOffset } from "./time.js";
import { shortID } from "./words.js";

/** @typedef {import("./lanes.js").Lane} Lane */
/** @typedef {CanvasRenderingContext2D} Context */
/**
 * @typedef {object} Frame
 * @property {{from: number, to: number}} range
 * @property {number} width
 * @property {Theme} theme
 * @property {number} now nothing is known after this time
 * @property {number} moment the past moment that the page shows, or 0
 */

// The labels in page.css have the same heights.
const laneHeight = 32;
const targetHeight = 16;
const barTop = 6;
const barHeight = 20;

// After Okabe and Ito, but light enough for dark text. They differ in lightness
// too, so that people with a color vision deficiency tell them apart.
const colors = ["#6cbcec", "#f0ad2e", "#009e73", "#f5ee8c", "#cc79a7", "#5f7fe8", "#d96a1a", "#dddddd"];
const inkOnColor = "#15181b";

/** Colors and patterns of the present color scheme. */
export class Theme {
  constructor() {
    const style = getComputedStyle(document.documentElement);
    const color = (/** @type {string} */ name) => style.getPropertyValue(name).trim();
    this.ink = color("--ink");
    this.faint = color("--faint");
    this.line = color("--line");
    this.paper = color("--paper");
    this.bad = color("--bad");
    this.wait = color("--wait");
    this.outage = color("--outage");
    this.past = color("--past");
    this.leaderless = hatch(this.bad, false);
    this.unobserved = hatch(this.faint, true);
  }
}

/**
 * Returns a pattern of diagonal lines.
 * @param {string} color
 * @param {boolean} isFalling
 */
function hatch(color, isFalling) {
  const tile = document.createElement("canvas");
  tile.width = tile.height = 8;
  const ctx = /** @type {CanvasRenderingContext2D} */ (tile.getContext("2d"));
  ctx.strokeStyle = color;
  ctx.lineWidth = 1.6;
  for (const shift of [-8, 0, 8]) {
    ctx.moveTo(shift - 1, isFalling ? -1 : 9);
    ctx.lineTo(shift + 9, isFalling ? 9 : -1);
  }
  ctx.stroke();
  return /** @type {CanvasPattern} */ (ctx.createPattern(tile, "repeat"));
}

/**
 * Returns the drawing context of a canvas with the size of its element, empty.
 * @param {HTMLCanvasElement} canvas
 * @param {Frame} frame
 * @param {number} height
 */
function prepare(canvas, { width, theme }, height) {
  const scale = devicePixelRatio;
  const ctx = /** @type {CanvasRenderingContext2D} */ (canvas.getContext("2d", { alpha: false }));
  const [w, h] = [Math.round(width * scale), Math.round(height * scale)];
  if (canvas.width !== w || canvas.height !== h) [canvas.width, canvas.height] = [w, h];
  ctx.setTransform(scale, 0, 0, scale, 0, 0);
  ctx.fillStyle = theme.paper;
  ctx.fillRect(0, 0, width, height);
  ctx.font = "12px system-ui, sans-serif";
  ctx.textBaseline = "middle";
  return ctx;
}

/** @param {Lane} lane */
export const heightOf = (lane) => laneHeight + (lane.targets.length + lane.standbys.length) * targetHeight;

/**
 * @param {Frame} frame
 * @param {number} at
 */
const xOf = ({ range, width }, at) => Math.round(((at - range.from) / (range.to - range.from)) * width);

/**
 * Calls paint with the position of each interval in the frame. Even the
 * shortest one gets a pixel.
 * @template {import("./lanes.js").Interval} T
 * @param {Frame} frame
 * @param {T[]} items
 * @param {(left: number, width: number, item: T) => void} paint
 */
function eachVisible(frame, items, paint) {
  for (const item of items) {
    if (item.end < frame.range.from || item.start > frame.range.to) continue;
    const left = Math.max(xOf(frame, item.start), 0);
    const right = Math.min(xOf(frame, item.end < Infinity ? item.end : frame.now), frame.width);
    paint(left, Math.max(right - left, 1), item);
  }
}

/**
 * Moves a canvas behind some lanes, and draws them. A canvas for each lane
 * would be slower.
 * @param {HTMLCanvasElement} canvas
 * @param {{lane: Lane, top: number}[]} rows
 * @param {Frame} frame
 */
export function drawLanes(canvas, rows, frame) {
  if (!rows.length) return;
  const start = Math.min(...rows.map(({ top }) => top));
  const height = Math.max(...rows.map(({ lane, top }) => top + heightOf(lane))) - start;
  Object.assign(canvas.style, { top: start + "px", width: frame.width + "px", height: height + "px" });
  const ctx = prepare(canvas, frame, height);
  for (const { lane, top } of rows) {
    ctx.save();
    ctx.translate(0, top - start);
    drawLane(ctx, lane, frame);
    ctx.restore();
  }
}

/**
 * @param {Context} ctx
 * @param {Lane} lane
 * @param {Frame} frame
 */
function drawLane(ctx, lane, frame) {
  const { theme } = frame;
  ctx.fillStyle = theme.outage;
  eachVisible(frame, lane.outages, (left, width) => ctx.fillRect(left, 0, Math.max(width, 2), heightOf(lane)));
  eachVisible(frame, lane.bars, (left, width, bar) => drawBar(ctx, frame, left, width, bar));
  // In a crowded lane, a pixel for each handover would look like an outage.
  const negligible = lane.bars.length > frame.width / 8 ? (frame.range.to - frame.range.from) / frame.width / 2 : 0;
  eachVisible(frame, lane.vacancies, (left, width, { start, end }) => {
    if (end - start < negligible) return;
    ctx.fillStyle = width < 4 ? theme.bad : theme.leaderless;
    ctx.fillRect(left, barTop, width, barHeight);
  });
  eachVisible(frame, lane.unobserved, (left, width) => {
    for (const style of [theme.paper, theme.unobserved]) {
      ctx.fillStyle = style;
      ctx.fillRect(left, barTop, width, barHeight);
    }
  });
  lane.targets.forEach(({ spans }, i) => drawTarget(ctx, frame, spans, laneHeight + i * targetHeight));
  drawMoment(ctx, frame, heightOf(lane));
  drawMarks(ctx, frame, lane);
}

/**
 * @param {Context} ctx
 * @param {Frame} frame
 * @param {number} left
 * @param {number} width
 * @param {import("./lanes.js").Bar} bar
 */
function drawBar(ctx, frame, left, width, bar) {
  if (width > 3) width--; // separates it from the next one
  const confirmation = xOf(frame, bar.confirmation);
  const unconfirmed = Math.max(Math.min(confirmation - left, width), 0);
  ctx.fillStyle = colors[bar.color % colors.length];
  ctx.fillRect(left, barTop, width, barHeight);
  if (unconfirmed) {
    ctx.fillStyle = "#ffffffb0";
    ctx.fillRect(left, barTop, unconfirmed, barHeight - 3);
  }
  if (width < 16) return;
  ctx.fillStyle = inkOnColor;
  write(ctx, shortID(bar.candidate), left + 6, barTop + barHeight / 2 + 1, width - 9);
  if (width > 24 && confirmation >= 0 && confirmation <= frame.width) stamp(ctx, frame.theme, "confirm", confirmation, barTop + barHeight);
}

/**
 * Draws the addresses that a target showed.
 * @param {Context} ctx
 * @param {Frame} frame
 * @param {import("./lanes.js").Span[]} spans
 * @param {number} top
 */
function drawTarget(ctx, frame, spans, top) {
  const { theme } = frame;
  const height = targetHeight - 4;
  ctx.font = "10px system-ui, sans-serif";
  eachVisible(frame, spans, (left, width, { address, color, state }) => {
    ctx.fillStyle = !address ? theme.leaderless : color < 0 ? theme.line : colors[color % colors.length] + "55";
    ctx.fillRect(left, top, width, height);
    ctx.fillStyle = theme.ink;
    if (address && width > 90) write(ctx, printable(address), left + 8, top + height / 2 + 1, width - 12);
    if (state === "in-sync" || state === "observed" || (state === "pending" && width < 3)) return;
    ctx.strokeStyle = theme.bad;
    ctx.lineWidth = 2;
    ctx.strokeRect(left, top, width, height);
  });
}

/**
 * Writes a name. A long one keeps its end, in which the names of replicas differ.
 * @param {Context} ctx
 * @param {string} text
 * @param {number} x
 * @param {number} y
 * @param {number} space
 */
function write(ctx, text, x, y, space) {
  const room = Math.floor(space / 6.6);
  if (room < Math.min(text.length, 3)) return;
  const head = Math.floor((room - 1) / 3);
  ctx.fillText(text.length > room ? text.slice(0, head) + "…" + text.slice(head + 1 - room) : text, x, y, space);
}

/** @type {Record<string, {shape: Path2D, color: "ink" | "bad" | "wait"}>} */
const signs = {
  confirm: { shape: new Path2D("M-2.5 0a2.5 2.5 0 1 0 5 0a2.5 2.5 0 1 0-5 0"), color: "ink" },
  health: { shape: new Path2D("M-5-3l2-2 3 3 3-3 2 2-3 3 3 3-2 2-3-3-3 3-2-2 3-3z"), color: "bad" },
  yield: { shape: new Path2D("M-5-5h10l-5 9z"), color: "ink" },
  drift: { shape: new Path2D("M-4-4h8v8h-8z"), color: "wait" },
  alert: { shape: new Path2D("M0-5l5 5-5 5-5-5z"), color: "bad" },
};

/**
 * @param {Context} ctx
 * @param {Theme} theme
 * @param {string} kind
 * @param {number} x
 * @param {number} y
 */
function stamp(ctx, theme, kind, x, y) {
  const { shape, color } = signs[kind];
  ctx.translate(x, y);
  ctx.strokeStyle = theme.paper;
  ctx.lineWidth = 2;
  ctx.stroke(shape);
  ctx.fillStyle = theme[color];
  ctx.fill(shape);
  ctx.translate(-x, -y);
}

/**
 * Draws the marks, without those that would cover one of the same kind.
 * @param {Context} ctx
 * @param {Frame} frame
 * @param {Lane} lane
 */
function drawMarks(ctx, frame, lane) {
  /** @type {Record<string, number>} */
  const last = {};
  for (const { kind, at, name, standby } of lane.marks) {
    const x = xOf(frame, at);
    const target = standby ? lane.targets.length + lane.standbys.indexOf(standby)
      : kind === "drift" ? lane.targets.findIndex((t) => t.name === name) : -1;
    if (x < -6 || x > frame.width + 6 || Math.abs(x - last[kind + target]) < 8) continue;
    last[kind + target] = x;
    const y = target >= 0 ? laneHeight + target * targetHeight + 6 : kind === "alert" ? barTop + barHeight : barTop;
    stamp(ctx, frame.theme, kind, x, y);
  }
}

/**
 * @param {Context} ctx
 * @param {Frame} frame
 * @param {number} height
 */
function drawMoment(ctx, frame, height) {
  if (!frame.moment) return;
  ctx.fillStyle = frame.theme.paper;
  ctx.fillRect(xOf(frame, frame.moment) - 2, 0, 4, height);
  ctx.fillStyle = frame.theme.past;
  ctx.fillRect(xOf(frame, frame.moment) - 1, 0, 2, height);
}

const minute = 60_000;
const day = 1440 * minute;
const steps = [
  10, 50, 100, 500, 1000, 5000, 15_000, 30_000,
  ...[1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720].map((n) => n * minute), ...[1, 2, 7, 14, 30, 90].map((n) => n * day),
];
const date = new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "short", timeZone: "UTC" });

/**
 * Draws the axis in the zone of the page.
 * @param {HTMLCanvasElement} canvas
 * @param {Frame} frame
 */
export function drawAxis(canvas, frame) {
  const { range, width, theme } = frame;
  const ctx = prepare(canvas, frame, laneHeight);
  const step = steps.find((s) => (s / (range.to - range.from)) * width >= (s < 1000 ? 96 : 66)) ?? 180 * day;
  const first = range.from - zoneOffset(range.from);
  // Ticks are round on the wall clock, also across a change to summer time.
  for (let wall = Math.ceil(first / step) * step; wall < first + (range.to - range.from) + step; wall += step) {
    const guess = wall + range.from - first;
    const shift = zoneOffset(guess) - (range.from - first);
    const [at, local] = step > 60 * minute ? [guess + shift, wall] : [guess, wall - shift];
    const isMidnight = local % day === 0;
    const text = isMidnight ? date.format(local) : new Date(local).toISOString().slice(11, step < 1000 ? 23 : step < minute ? 19 : 16);
    const x = xOf(frame, at);
    ctx.fillStyle = theme.line;
    ctx.fillRect(x, 8, 1, laneHeight);
    ctx.fillStyle = isMidnight ? theme.ink : theme.faint;
    if (x + 4 + 7 * text.length < width) ctx.fillText(text, x + 4, laneHeight / 2 + 1);
  }
  drawMoment(ctx, frame, laneHeight);
}
