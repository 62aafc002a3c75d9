// @ts-check
// The search of the overview and the timeline.

/**
 * Returns a function that reports whether one of its texts has each word.
 * @param {string} text
 */
export function matcher(text) {
  const words = text.toLowerCase().split(/\s+/).filter(Boolean);
  return (/** @type {(string | undefined)[]} */ ...texts) => {
    if (!words.length) return true;
    const all = texts.filter(Boolean).join("\n").toLowerCase();
    return words.every((word) => all.includes(word));
  };
}
