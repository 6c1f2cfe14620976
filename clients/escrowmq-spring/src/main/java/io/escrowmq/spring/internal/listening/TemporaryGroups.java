package io.escrowmq.spring.internal.listening;

import static org.springframework.util.StringUtils.countOccurrencesOf;

import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Recognizes a group whose name the application will not use again after a restart or a deployment.
 * Such a group must not keep messages, because no listener would ever finish them. A name that only
 * looks generated, such as one with a configured UUID, may be permanent and does not count.
 */
final class TemporaryGroups {

  /** Spring Boot's placeholders for random values and for the process id. */
  private static final Pattern GENERATED_PLACEHOLDER =
      Pattern.compile(
          "\\$\\{(random\\.(uuid|value|int|long)\\b|(PID|spring\\.application\\.pid)[:}])");

  /** The default host name of a Docker container. */
  private static final Pattern CONTAINER = Pattern.compile("[0-9a-f]{12}");

  /**
   * The name of a pod of a Kubernetes Deployment, whose two suffixes use the alphabet of
   * apimachinery's package {@code rand}. An ordinary server may have such a name too.
   */
  private static final Pattern POD =
      Pattern.compile(".+-[bcdfghjklmnpqrstvwxz24-9]{6,10}-[bcdfghjklmnpqrstvwxz24-9]{5}");

  private TemporaryGroups() {}

  /**
   * Returns whether a group is temporary.
   *
   * @param expression the annotation's attribute, with its placeholders
   */
  static boolean isTemporary(String expression, UnaryOperator<String> resolve) {
    String group = resolve.apply(expression);
    String host = resolve.apply("${HOSTNAME:}");
    boolean generatedHost =
        CONTAINER.matcher(host).matches()
            || (POD.matcher(host).matches()
                && !resolve.apply("${KUBERNETES_SERVICE_HOST:}").isEmpty());
    // A property that refers to a random value has another value each time it is resolved.
    return !group.equals(resolve.apply(expression))
        || usesGeneratedPlaceholder(expression)
        || (generatedHost && group.contains(host));
  }

  /** In {@code ${group:${random.uuid}}}, the generated value is only a default. */
  private static boolean usesGeneratedPlaceholder(String expression) {
    Matcher found = GENERATED_PLACEHOLDER.matcher(expression);
    while (found.find()) {
      String before = expression.substring(0, found.start());
      if (countOccurrencesOf(before, "{") == countOccurrencesOf(before, "}")) {
        return true;
      }
    }
    return false;
  }
}
