package io.escrowmq.protocol.net;

import java.util.Map;

/** Whether connections are encrypted. */
public enum TlsMode {
  OFF,
  /** With and without TLS on the same port. */
  PERMISSIVE,
  ENFORCED;

  /** Returns whether a protocol's options enforce TLS. */
  public static boolean isEnforced(Map<String, String> options) {
    return "enforced".equals(options.get("tls"));
  }
}
