package io.escrowmq.spi.protocol;

import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Resolves the address that is advertised to clients. The host name is kept as the operator wrote
 * it, because a name may resolve differently on other machines: on many machines, {@code
 * /etc/hosts} maps the machine's own name to a loopback address.
 */
public final class AdvertisedAddress {

  private AdvertisedAddress() {}

  /** Resolves a host name to its addresses. */
  @FunctionalInterface
  interface HostResolver {
    InetAddress[] of(String host) throws UnknownHostException;
  }

  /**
   * Returns an address that keeps the host name as written. The IP address, which message ids
   * contain, is a loopback address only if the operator configured one or the machine has no other.
   * Blocks.
   *
   * @return an unresolved address if the name cannot be resolved
   */
  public static InetSocketAddress of(String host, int port) {
    return of(host, port, InetAddress::getAllByName, AdvertisedAddress::ofThisMachine);
  }

  /**
   * Like {@link #of(String, int)}, for a listener, which requires a resolved address.
   *
   * @throws BrokerException with {@link ErrorCode#INVALID_PARAMETER} if the name cannot be resolved
   */
  public static InetSocketAddress ofListener(String host, int port) {
    InetSocketAddress address = of(host, port);
    if (address.isUnresolved()) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "the advertised address '" + host + "' cannot be resolved",
          "Set escrowmq.advertised-address to a name or address that clients can reach");
    }
    return address;
  }

  static InetSocketAddress of(
      String host, int port, HostResolver hostResolver, Supplier<List<InetAddress>> own) {
    InetAddress[] known;
    try {
      known = hostResolver.of(host);
    } catch (UnknownHostException e) {
      return InetSocketAddress.createUnresolved(host, port);
    }
    if (isWrittenAsLocal(host)) {
      return new InetSocketAddress(known[0], port);
    }
    InetAddress reachable =
        firstNonLoopback(Stream.of(known))
            .or(() -> firstNonLoopback(own.get().stream()))
            .orElse(known[0]);
    try {
      return new InetSocketAddress(InetAddress.getByAddress(host, reachable.getAddress()), port);
    } catch (UnknownHostException e) {
      throw new UncheckedIOException("the IP address has an invalid length: " + reachable, e);
    }
  }

  /**
   * Returns the host to advertise: the name as written, or the IP literal for a loopback address.
   */
  public static String hostOf(InetSocketAddress address) {
    InetAddress known = address.getAddress();
    return known != null && known.isLoopbackAddress()
        ? known.getHostAddress()
        : address.getHostString();
  }

  /** Whether the host is {@code localhost} or a loopback IP literal. */
  public static boolean isWrittenAsLocal(String host) {
    return host.equalsIgnoreCase("localhost")
        || literal(host).filter(InetAddress::isLoopbackAddress).isPresent();
  }

  /** Parses an IP literal. Returns empty for a host name. */
  public static Optional<InetAddress> literal(String host) {
    try {
      return Optional.of(InetAddress.ofLiteral(host));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /**
   * Returns the addresses at which other machines may reach this machine, the most likely first.
   */
  public static List<InetAddress> ofThisMachine() {
    try {
      return NetworkInterface.networkInterfaces()
          .sorted(Comparator.comparingInt(NetworkInterface::getIndex))
          .flatMap(NetworkInterface::inetAddresses)
          .filter(it -> !it.isLoopbackAddress() && !it.isLinkLocalAddress())
          .sorted(Comparator.comparingInt(it -> it.getAddress().length))
          .toList();
    } catch (SocketException e) {
      return List.of(); // Treat the machine as having no addresses.
    }
  }

  private static Optional<InetAddress> firstNonLoopback(Stream<InetAddress> addresses) {
    return addresses.filter(it -> !it.isLoopbackAddress()).findFirst();
  }
}
