package io.escrowmq.storage.raft.members;

import com.alipay.sofa.jraft.util.Endpoint;
import java.net.InetAddress;
import java.net.UnknownHostException;
import org.jspecify.annotations.Nullable;

/** Parses and classifies the addresses of members. */
public final class MemberAddresses {

  private MemberAddresses() {}

  /** Parses {@code host:port}, or returns null if the text is not a valid address. */
  public static @Nullable Endpoint endpoint(String text) {
    int colon = text.lastIndexOf(':');
    try {
      int port = Integer.parseInt(text.substring(colon + 1));
      return colon > 0 && port > 0 && port < 65535
          ? new Endpoint(text.substring(0, colon), port)
          : null;
    } catch (NumberFormatException e) {
      return null;
    }
  }

  /** Whether the address resolves to a loopback address. */
  public static boolean isLoopback(Endpoint member) {
    try {
      return InetAddress.getByName(member.getIp()).isLoopbackAddress();
    } catch (UnknownHostException e) {
      return false;
    }
  }

  /**
   * Whether the address is literally a loopback address or {@code localhost}, so that the operator
   * clearly meant this machine only.
   */
  static boolean isWrittenAsLocal(Endpoint member) {
    try {
      return InetAddress.ofLiteral(member.getIp()).isLoopbackAddress();
    } catch (IllegalArgumentException e) {
      return member.getIp().equalsIgnoreCase("localhost"); // a host name
    }
  }
}
