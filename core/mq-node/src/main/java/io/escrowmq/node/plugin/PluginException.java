package io.escrowmq.node.plugin;

import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when an engine or a protocol cannot be loaded. Has the location, the reason and a remedy.
 */
public final class PluginException extends RuntimeException {

  /** The beginning of every message. */
  public static final String SUMMARY = "A plug-in cannot be loaded";

  private static final long serialVersionUID = 1L;
  private static final int MAX_CAUSES = 4;

  private final String where;
  private final String why;
  private final String remedy;

  PluginException(String where, String why, String remedy, @Nullable Throwable cause) {
    super(SUMMARY + ": " + where + ": " + why, cause);
    this.where = where;
    this.why = why;
    this.remedy = remedy;
  }

  PluginException(Path where, String why, String remedy) {
    this(where.toString(), why, remedy, null);
  }

  static PluginException unreadable(Path path, Exception cause) {
    return new PluginException(
        path.toString(),
        "the file or folder is unreadable or damaged (" + cause + ")",
        "Give this account permission to read it, or replace it with an intact copy.",
        cause);
  }

  /** Reports a failure to link or initialize the classes of a provider. */
  static PluginException brokenCode(String where, Throwable failure) {
    return new PluginException(
        where,
        Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
            .limit(MAX_CAUSES)
            .map(Throwable::toString)
            .collect(Collectors.joining(", caused by ")),
        "If a class is missing, put its library's jar beside the plug-in's jar. Otherwise"
            + " replace or remove the plug-in.",
        failure);
  }

  public String where() {
    return where;
  }

  public String why() {
    return why;
  }

  public String remedy() {
    return remedy;
  }
}
