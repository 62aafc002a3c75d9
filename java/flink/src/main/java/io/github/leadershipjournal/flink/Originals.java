package io.github.leadershipjournal.flink;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.Method;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;

/**
 * Flink's own versions of the classes that the jar hides. The jar's classes
 * delegate to them, so that whatever a version of Flink does there is done.
 *
 * <p>An original needs the package-private members of its package. So it is
 * defined beside the class that hides it, under another name. That name has the
 * same length, which leaves the structure of the class file as it is.
 */
public final class Originals {
  private Originals() {}

  /**
   * Returns the class that comes later in the class path, and has the name of
   * the caller.
   *
   * @param caller the result of {@link MethodHandles#lookup}
   */
  public static synchronized Class<?> of(MethodHandles.Lookup caller) {
    Class<?> own = caller.lookupClass();
    String name = own.getName().replaceFirst(".$", "_");
    try {
      try {
        return Class.forName(name, false, own.getClassLoader());
      } catch (ClassNotFoundException notYetDefined) {
        String renamed = original(own).replace(internal(own.getName()), internal(name));
        return define(caller, renamed.getBytes(StandardCharsets.ISO_8859_1));
      }
    } catch (IOException | ReflectiveOperationException e) {
      throw new IllegalStateException(
          "Flink's own " + own.getName() + " can't be loaded; remove journald's jar from lib/", e);
    }
  }

  private static String internal(String name) {
    return name.replace('.', '/');
  }

  /** Returns the class file, with a character for each byte. */
  private static String original(Class<?> own) throws IOException {
    List<URL> files =
        Collections.list(own.getClassLoader().getResources(internal(own.getName()) + ".class"));
    for (URL file : files) {
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      try (InputStream in = file.openStream()) {
        for (int b = in.read(); b >= 0; b = in.read()) {
          bytes.write(b);
        }
      }
      String text = new String(bytes.toByteArray(), StandardCharsets.ISO_8859_1);
      if (!text.contains(internal(Originals.class.getPackage().getName()))) {
        return text; // it is from no copy of this jar
      }
    }
    throw new IOException("it is not among " + files);
  }

  private static Class<?> define(MethodHandles.Lookup caller, byte[] file)
      throws ReflectiveOperationException {
    try {
      Method define = MethodHandles.Lookup.class.getMethod("defineClass", byte[].class);
      return (Class<?>) define.invoke(caller, (Object) file);
    } catch (NoSuchMethodException java8) {
      Method define =
          ClassLoader.class.getDeclaredMethod(
              "defineClass", String.class, byte[].class, int.class, int.class);
      define.setAccessible(true);
      return (Class<?>)
          define.invoke(caller.lookupClass().getClassLoader(), null, file, 0, file.length);
    }
  }
}
