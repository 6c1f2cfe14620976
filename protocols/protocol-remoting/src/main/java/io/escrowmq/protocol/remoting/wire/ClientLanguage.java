package io.escrowmq.protocol.remoting.wire;

/**
 * The programming language that a peer reports; informational only. The code is the byte in a
 * binary header (Apache RocketMQ remoting protocol). An unknown byte or name maps to {@link
 * #OTHER}, so that third-party clients are not rejected.
 */
public enum ClientLanguage {
  JAVA(0),
  CPP(1),
  DOTNET(2),
  PYTHON(3),
  DELPHI(4),
  ERLANG(5),
  RUBY(6),
  OTHER(7),
  HTTP(8),
  GO(9),
  PHP(10),
  OMS(11),
  RUST(12),
  NODE_JS(13);

  private static final ClientLanguage[] ALL = values();

  private final int code;

  ClientLanguage(int code) {
    this.code = code;
  }

  /** Returns the byte used in a binary header. */
  public int code() {
    return code;
  }

  /** Returns the language for a byte of a binary header. */
  public static ClientLanguage ofCode(int code) {
    for (ClientLanguage language : ALL) {
      if (language.code == code) {
        return language;
      }
    }
    return OTHER;
  }

  /** Returns the language for a name in a JSON header. */
  public static ClientLanguage ofName(String name) {
    for (ClientLanguage language : ALL) {
      if (language.name().equals(name)) {
        return language;
      }
    }
    return OTHER;
  }
}
