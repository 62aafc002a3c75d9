// @ts-check
// Turns the mouse, the wheel and fingers into movements of the timeline.

const clickTolerance = 4; // pixels

/**
 * @typedef {object} Gestures
 * @property {(pixels: number) => void} pan
 * @property {(factor: number, clientX: number) => void} zoom
 * @property {(e: PointerEvent) => void} click
 * @property {(e?: PointerEvent) => void} hover without an event when it ends
 */

/**
 * Listens to the gestures on the tracks in an element.
 * @param {HTMLElement} element
 * @param {Gestures} on
 */
export function listen(element, on) {
  /** @type {Map<number, number>} positions of the pressed pointers */
  const pointers = new Map();
  let hasMoved = false;
  const isOnTrack = (/** @type {Event} */ e) => /** @type {Element} */ (e.target).matches(".track");
  element.addEventListener("pointerdown", (e) => {
    if (!isOnTrack(e) || e.button !== 0) return;
    hasMoved = pointers.size > 0;
    pointers.set(e.pointerId, e.clientX);
    /** @type {Element} */ (e.target).setPointerCapture(e.pointerId);
  });
  element.addEventListener("pointermove", (e) => {
    const last = pointers.get(e.pointerId);
    if (last === undefined) return on.hover(isOnTrack(e) ? e : undefined);
    hasMoved ||= Math.abs(e.clientX - last) > clickTolerance;
    if (!hasMoved) return;
    on.hover();
    pointers.set(e.pointerId, e.clientX);
    const other = [...pointers].find(([id]) => id !== e.pointerId)?.[1];
    if (other === undefined) on.pan(last - e.clientX);
    else on.zoom((Math.abs(last - other) + 1) / (Math.abs(e.clientX - other) + 1), other);
  });
  element.addEventListener("pointerup", (e) => pointers.delete(e.pointerId) && !hasMoved && on.click(e));
  element.addEventListener("pointercancel", (e) => pointers.delete(e.pointerId));
  element.addEventListener("pointerleave", () => on.hover());
  element.addEventListener("wheel", (e) => {
    const isZoom = e.ctrlKey || e.metaKey || e.shiftKey;
    on.hover();
    if (!isZoom && Math.abs(e.deltaX) <= Math.abs(e.deltaY)) return;
    e.preventDefault();
    if (isZoom) on.zoom(2 ** (Math.max(-40, Math.min(e.deltaY || e.deltaX, 40)) / 100), e.clientX);
    else on.pan(e.deltaX);
  }, { passive: false });
}
