package io.escrowmq.node;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Remedies for servers that run under systemd, whose unit restricts the writable directories. */
public final class SystemdRemedies {

  /**
   * The operating system's error text for a write to a directory that the systemd unit makes
   * read-only.
   */
  public static final String READ_ONLY = "Read-only file system";

  private SystemdRemedies() {}

  /** Returns instructions for making a read-only directory writable for the server. */
  public static String writeAccessRemedy(@Nullable Path folder) {
    return "If systemd runs the server, add the lines '[Service]' and 'ReadWritePaths="
        + folder
        + "' with 'systemctl edit escrowmq', then run 'systemctl restart escrowmq'. Otherwise"
        + " mount "
        + folder
        + " writable.";
  }
}
