package io.escrowmq.kept;

import java.net.URL;
import java.net.URLClassLoader;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/**
 * A class loader that lets javac reuse the plug-ins it has already loaded. By default, javac
 * reloads Error Prone for each source directory and the JVM compiles it again, which takes a second
 * and a half each time.
 *
 * <p>javac creates an instance for each run if {@code -XDprocloader} names this class (source:
 * {@code BaseFileManager.getClassLoader}). If javac does not find the class, the build is only
 * slower. This file is compiled before Maven starts, so it can use only the JDK.
 */
public final class KeptChecks extends ClassLoader {

  /** Cached per thread, so that compilers running in parallel share no state of a check. */
  private static final ThreadLocal<Map<String, ClassLoader>> KEPT =
      ThreadLocal.withInitial(HashMap::new);

  /** Has the signature that javac looks up by reflection. */
  public KeptChecks(URL[] path, ClassLoader compiler) {
    super(
        KEPT.get().computeIfAbsent(Arrays.toString(path), _ -> new URLClassLoader(path, compiler)));
  }
}
