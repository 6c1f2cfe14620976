package io.escrowmq.spring.internal.messages;

import static io.escrowmq.spring.internal.messages.TypeHeaders.simpleName;

import java.util.List;
import org.springframework.util.ClassUtils;

/**
 * Compares a class of a listener with a sender's class of the same simple name, by their binary
 * names. No class is loaded.
 */
public record ClassNameMatcher(Class<?> listener) {

  /** Whether one package of this application has both classes. */
  public boolean isOtherType(String own, String sent) {
    return !own.equals(sent)
        && !isNestedInListener(own)
        && ClassUtils.getPackageName(own).equals(ClassUtils.getPackageName(sent))
        && isOnClassPath(sent);
  }

  /** Whether nothing suggests that a class is more than this service's copy of the sender's. */
  public boolean isCopy(String own, String sent) {
    String outer = simpleName(own, 1);
    boolean sameOuter = outer.isEmpty() || List.of("", outer).contains(simpleName(sent, 1));
    return isNestedInListener(own) || (sameOuter && !isOnClassPath(sent));
  }

  private boolean isNestedInListener(String className) {
    return className.equals(listener.getName() + "$" + simpleName(className, 0));
  }

  boolean isOnClassPath(String className) {
    return listener.getResource("/" + className.replace('.', '/') + ".class") != null;
  }
}
