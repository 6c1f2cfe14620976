package io.escrowmq.spi.protocol.security;

import java.net.InetAddress;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A CIDR range such as {@code 10.1.0.0/16} or {@code fd00::/8}, or a single address.
 *
 * @param base any address in the range
 * @param bits the prefix length
 * @param text the range as the operator wrote it
 */
public record AddressRange(InetAddress base, int bits, String text) {

  /** Accepts only IP literals, because a host name would cause a DNS lookup. */
  private static final Pattern NUMERIC =
      Pattern.compile("\\d{1,3}(\\.\\d{1,3}){3}|[0-9a-fA-F:.]*:[0-9a-fA-F:.]*");

  /** Parses a range. Returns empty if the text is invalid. */
  public static Optional<AddressRange> parse(String text) {
    int slash = text.indexOf('/');
    String address = slash < 0 ? text : text.substring(0, slash);
    if (!NUMERIC.matcher(address).matches()) {
      return Optional.empty();
    }
    try {
      InetAddress base = InetAddress.ofLiteral(address);
      int all = base.getAddress().length * Byte.SIZE;
      int bits = slash < 0 ? all : Integer.parseInt(text.substring(slash + 1));
      return bits < 0 || bits > all
          ? Optional.empty()
          : Optional.of(new AddressRange(base, bits, text));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /** Whether the range contains the address. */
  public boolean contains(InetAddress address) {
    byte[] ours = base.getAddress();
    byte[] theirs = address.getAddress();
    if (ours.length != theirs.length) {
      return false;
    }
    for (int bit = 0; bit < bits; bit += Byte.SIZE) {
      int index = bit / Byte.SIZE;
      int mask = bits - bit >= Byte.SIZE ? 0xFF : 0xFF << (Byte.SIZE - (bits - bit)) & 0xFF;
      if (((ours[index] ^ theirs[index]) & mask) != 0) {
        return false;
      }
    }
    return true;
  }
}
