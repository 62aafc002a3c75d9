package io.github.leadershipjournal.client;

import java.io.IOException;
import java.util.Map;

/** A response that is not 2xx, with its problem details (RFC 9457). */
final class HttpException extends IOException {
  private static final long serialVersionUID = 1;

  static final int TOO_LARGE = 413;

  final int status;
  final transient Map<String, Object> problem; // empty if there are none

  HttpException(int status, Map<String, Object> problem) {
    super("HTTP " + status + (problem.isEmpty() ? "" : ": " + Json.text(problem, "detail")));
    this.status = status;
    this.problem = problem;
  }

  /**
   * Returns whether the problem has this code, such as {@code invalid-event}.
   */
  boolean hasCode(String code) {
    return Json.text(problem, "type").equals("urn:journald:problem:" + code);
  }

  /**
   * Returns whether the same events would be refused again. Statuses that a
   * change of the configuration cures, such as 401 and 404, are not final.
   */
  boolean isFinal() {
    return status == 400 || status == TOO_LARGE || status == 409 || status == 422 || isForbidden();
  }

  /** Returns whether journald itself knows the sender, and finds that it lacks a right. */
  boolean isForbidden() {
    return hasCode("forbidden");
  }

  /** Returns whether another server may be able to answer. */
  boolean isServerError() {
    return status >= 500 || status == 429;
  }
}
