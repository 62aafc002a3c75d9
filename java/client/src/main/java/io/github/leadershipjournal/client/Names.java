package io.github.leadershipjournal.client;

/** journald's rules for names, and for text that goes into headers. */
final class Names {
  static final int MAX_LENGTH = 128;

  private Names() {}

  /**
   * Returns why a component can't be reported; null if it can. Names that are
   * too long are not repeated.
   */
  static String componentProblem(String name) {
    return problem("component", name, "._-:/%");
  }

  /**
   * Returns what is wrong with a name; null if nothing is.
   *
   * @param punctuation allowed beside letters and digits; null: any printable
   *     ASCII
   */
  static String problem(String what, String name, String punctuation) {
    if (name == null) {
      return what + " is null";
    }
    boolean fits = !name.isEmpty() && name.length() <= MAX_LENGTH;
    for (int i = 0; fits && i < name.length(); i++) {
      char c = name.charAt(i);
      boolean plain = (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z');
      fits = plain || (punctuation == null ? isPrintable(c) : punctuation.indexOf(c) >= 0);
    }
    if (fits && !name.equals(".") && !name.equals("..") && !name.equals("_")) {
      return null;
    }
    String shown =
        name.length() > MAX_LENGTH ? " of " + name.length() + " characters" : " '" + name + "'";
    String allowed = punctuation == null ? "printable ASCII" : "letters, digits and " + punctuation;
    return what + shown + " is not a name of 1 to 128 characters: " + allowed;
  }

  /** Returns whether a text is printable ASCII, so that a header can have it. */
  static boolean isPrintable(String text) {
    return text.chars().allMatch(Names::isPrintable);
  }

  private static boolean isPrintable(int c) {
    return c >= ' ' && c <= '~';
  }
}
