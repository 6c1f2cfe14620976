package io.escrowmq.spi.protocol.http;

import java.net.InetAddress;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The host names that this server accepts as its own, as a defense against DNS rebinding: an
 * attacker can point a domain at this server after a browser has loaded the attacker's page, and
 * the browser then treats the server as the same origin. IP addresses cannot be rebound, so all are
 * accepted.
 */
public final class KnownHosts {

  private static final String ANY = "*";
  private static final String LOCALHOST = "localhost";
  private static final Set<String> PRIVATE = Set.of("local", "internal", "svc");

  private final Set<String> own;
  private final List<String> listed;
  private final boolean onNetwork;
  private final Supplier<Set<String>> machine;

  /**
   * Creates the set of names for a server.
   *
   * @param own the names and addresses in the server's settings
   * @param listed further names allowed by the operator; {@code *.name} matches all subdomains
   * @param onNetwork whether other machines can reach the server, possibly under private names
   * @param machine the machine's own names; consulted only if nothing else matches
   */
  public KnownHosts(
      Stream<String> own, List<String> listed, boolean onNetwork, Supplier<Set<String>> machine) {
    this.own = own.map(KnownHosts::normalize).collect(Collectors.toUnmodifiableSet());
    this.listed = listed.stream().map(KnownHosts::normalize).toList();
    this.onNetwork = onNetwork;
    this.machine = machine;
  }

  /**
   * Creates the set of names from a server's settings.
   *
   * @param advertised the name or address advertised to clients
   * @param bound the addresses on which the server listens
   * @param listed further names allowed by the operator
   * @param machine the machine's own names; consulted only if nothing else matches
   */
  public static KnownHosts of(
      String advertised, List<String> bound, List<String> listed, Supplier<Set<String>> machine) {
    return new KnownHosts(
        Stream.concat(Stream.of(advertised), bound.stream()),
        listed,
        bound.stream().anyMatch(address -> !isLocal(normalize(address))),
        machine);
  }

  /**
   * Whether the host is a name of this server.
   *
   * @param host the header value, with or without a port
   */
  public boolean has(String host) {
    String name = nameOf(host);
    return isLocal(name)
        || isAddress(name)
        || own.contains(name)
        || isListed(name)
        || (onNetwork && isPrivate(name))
        || machine.get().stream().map(KnownHosts::normalize).anyMatch(name::equals);
  }

  /**
   * Whether the name cannot be registered on the internet, like the names of machines, containers
   * and pods.
   */
  private static boolean isPrivate(String name) {
    return PRIVATE.contains(name.substring(name.lastIndexOf('.') + 1)) || name.indexOf('.') < 0;
  }

  /** Whether the operator has explicitly allowed the name. */
  public boolean isListed(String host) {
    String name = nameOf(host);
    return listed.stream()
        .anyMatch(one ->
            one.equals(ANY)
                || one.equals(name)
                || (one.startsWith(ANY + ".") && name.endsWith(one.substring(1))));
  }

  /** Returns the name in {@code name:port}, in lower case and without a trailing dot. */
  public static String nameOf(String host) {
    // An IPv6 address contains colons, and is enclosed in brackets if a port follows.
    int port = host.lastIndexOf(':');
    boolean hasPort = port >= 0 && (host.indexOf(':') == port || host.charAt(port - 1) == ']');
    return normalize(hasPort ? host.substring(0, port) : host);
  }

  private static String normalize(String name) {
    String plain = name.strip().toLowerCase(Locale.ROOT);
    if (plain.startsWith("[") && plain.endsWith("]")) {
      return plain.substring(1, plain.length() - 1);
    }
    return plain.endsWith(".") ? plain.substring(0, plain.length() - 1) : plain;
  }

  private static boolean isLocal(String name) {
    return name.equals(LOCALHOST)
        || name.endsWith("." + LOCALHOST)
        || (isAddress(name) && InetAddress.ofLiteral(name).isLoopbackAddress());
  }

  private static boolean isAddress(String name) {
    try {
      InetAddress _ = InetAddress.ofLiteral(name);
      return true;
    } catch (IllegalArgumentException _) {
      return false;
    }
  }
}
