package io.escrowmq.spi.protocol.tracing;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A valid trace context (source: W3C Trace Context, section 3). Messages carry the context in two
 * user properties that have the names of the HTTP headers, as OpenTelemetry's instrumentation of
 * RocketMQ's clients expects.
 *
 * @param parent the value of {@code traceparent}
 * @param state the value of {@code tracestate}, in printable ASCII; empty if there is none
 */
public record TraceContext(String parent, String state) {

  /** The name of the header and property with the trace id, the parent's span id and the flags. */
  public static final String PARENT = "traceparent";

  /** The name of the header and property with vendor data. */
  public static final String STATE = "tracestate";

  /** The property for {@link #PARENT} in CloudEvents' distributed tracing extension. */
  public static final String EVENT_PARENT = "ce-" + PARENT;

  /** The property for {@link #STATE} in CloudEvents' distributed tracing extension. */
  public static final String EVENT_STATE = "ce-" + STATE;

  /** The names of all user properties that carry a trace context. */
  public static final List<String> PROPERTIES = List.of(PARENT, STATE, EVENT_PARENT, EVENT_STATE);

  /**
   * The maximum length of {@code tracestate}, which leaves room for the user's properties. The
   * standard asks for at least 512 characters.
   */
  private static final int MAX_STATE_LENGTH = 2048;

  /** When {@code tracestate} is shortened, entries above this length are removed first. */
  private static final int MAX_KEPT_ENTRY_LENGTH = 128;

  private static final int MAX_STATE_ENTRIES = 32;
  private static final int FLAGS_AT = 53;

  /**
   * The format of {@code traceparent}. The trace id and the span id must not be all zeros, and only
   * versions after 00 may have additional fields.
   */
  private static final Pattern VALID_PARENT =
      Pattern.compile(
          "(?!ff|00.{54})[0-9a-f]{2}-(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}-[0-9a-f]{2}"
              + "(-[!-~&&[^,]]{0,200})?");

  private static final Pattern PRINTABLE = Pattern.compile("[ -~]*");

  /**
   * Validates a context. As the standard requires, an invalid parent discards the whole context,
   * and an invalid state only the state.
   *
   * @param parent null if there is none
   * @param state null if there is none
   */
  public static Optional<TraceContext> of(@Nullable String parent, @Nullable String state) {
    if (parent == null || !VALID_PARENT.matcher(parent.strip()).matches()) {
      return Optional.empty();
    }
    String text = state == null ? "" : state.replace('\t', ' ').strip();
    return Optional.of(
        new TraceContext(parent.strip(), PRINTABLE.matcher(text).matches() ? shortened(text) : ""));
  }

  /**
   * Returns the context of a message. CloudEvents' extension counts only if the message has no
   * valid {@code traceparent}.
   *
   * @param properties returns the value of a property, or null
   */
  public static Optional<TraceContext> of(Function<String, @Nullable String> properties) {
    return of(properties, PARENT, STATE).or(() -> of(properties, EVENT_PARENT, EVENT_STATE));
  }

  private static Optional<TraceContext> of(
      Function<String, @Nullable String> properties, String parentName, String stateName) {
    String parent = properties.apply(parentName);
    return parent == null ? Optional.empty() : of(parent, properties.apply(stateName));
  }

  /** Removes whole entries from a state that is too long (section 3.3.1.5). */
  private static String shortened(String state) {
    if (state.length() <= MAX_STATE_LENGTH) {
      return state;
    }
    List<String> entries =
        new ArrayList<>(
            Arrays.stream(state.split(",", -1))
                .map(String::strip)
                .filter(entry -> !entry.isEmpty() && entry.length() <= MAX_KEPT_ENTRY_LENGTH)
                .limit(MAX_STATE_ENTRIES)
                .toList());
    while (String.join(",", entries).length() > MAX_STATE_LENGTH) {
      entries.removeLast();
    }
    return String.join(",", entries);
  }

  /** Returns whether the sender records this trace. */
  public boolean isSampled() {
    return (HexFormat.fromHexDigits(parent, FLAGS_AT, FLAGS_AT + 2) & 1) != 0;
  }

  /** Returns the context as message properties, which are also its HTTP headers. */
  public Map<String, String> properties() {
    return state.isEmpty() ? Map.of(PARENT, parent) : Map.of(PARENT, parent, STATE, state);
  }
}
