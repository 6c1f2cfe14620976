package io.escrowmq.node;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** What operators change where systemd runs the server: its unit says where it may write. */
public final class ServiceUnit {

  /** What the system says of a folder that the unit does not name. */
  public static final String READ_ONLY = "Read-only file system";

  private ServiceUnit() {}

  /** How the server may write to a folder that is read-only for it. */
  public static String letWrite(@Nullable Path folder) {
    return "If systemd runs the server, add the lines '[Service]' and 'ReadWritePaths="
        + folder
        + "' by 'systemctl edit escrowmq', then 'systemctl restart escrowmq'. Else mount "
        + folder
        + " writable.";
  }
}
