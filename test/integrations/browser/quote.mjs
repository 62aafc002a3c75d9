// The words of the page's commands arrive unchanged when they are pasted into a shell.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";

// Node would take the page's .js files for CommonJS. The function needs none of their imports.
const source = readFileSync("../../../internal/server/assets/command.js", "utf8").replaceAll(/^import .*$/gm, "");
const { quote } = await import("data:text/javascript," + encodeURIComponent(source));

const words = ["web-1", "", "web $(echo pasted)", "a`echo pasted`", "it's", "http://h/?a=1&b=2", "~", "*"];
assert.equal(execFileSync("sh", ["-c", `printf '%s\\n' ${words.map(quote).join(" ")}`], { encoding: "utf8" }), words.join("\n") + "\n");
assert.deepEqual(["a=b", "=ls", "a\x15b"].map(quote), ["a=b", "'=ls'", "NAME"]);
