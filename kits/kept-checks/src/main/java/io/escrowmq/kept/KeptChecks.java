package io.escrowmq.kept;

import java.net.URL;
import java.net.URLClassLoader;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/**
 * Gives javac the plug-ins that it has loaded before. By itself it loads Error Prone anew for each
 * folder of sources, and the JVM compiles it anew, which takes a second and a half each time.
 *
 * <p>javac makes one of these for each run if {@code -XDprocloader} names it (source: {@code
 * BaseFileManager.getClassLoader}). If it does not find the class, the build is only slower. This
 * file is compiled before Maven starts, so it can use nothing but the JDK.
 */
public final class KeptChecks extends ClassLoader {

  /** For each thread, so that compilers which run side by side share no state of a check. */
  private static final ThreadLocal<Map<String, ClassLoader>> KEPT =
      ThreadLocal.withInitial(HashMap::new);

  /** With the parameters that javac looks for. */
  public KeptChecks(URL[] path, ClassLoader compiler) {
    super(
        KEPT.get().computeIfAbsent(Arrays.toString(path), _ -> new URLClassLoader(path, compiler)));
  }
}
