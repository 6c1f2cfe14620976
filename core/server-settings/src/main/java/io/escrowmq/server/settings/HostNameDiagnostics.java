package io.escrowmq.server.settings;

import io.escrowmq.node.NodeStartException;
import io.escrowmq.spi.protocol.AdvertisedAddress;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Resolves the host names in a server's settings and reports those that would keep other machines
 * from reaching the server. The server starts regardless, because only the operator knows which
 * machines must reach it. Blocks on name resolution.
 *
 * @param names resolves a name to its addresses
 * @param own the addresses at which other machines may reach this machine
 */
public record HostNameDiagnostics(NameResolver names, List<InetAddress> own) {

  private static final String BIND = EscrowSettings.PREFIX + ".bind-address";
  private static final String ADVERTISED = EscrowSettings.PREFIX + ".advertised-address";
  private static final String MEMBERS = "members";

  /** Resolves a name to its addresses. */
  @FunctionalInterface
  public interface NameResolver {
    InetAddress[] of(String host) throws UnknownHostException;
  }

  /** Returns the diagnostics for this machine. */
  public static HostNameDiagnostics ofThisMachine() {
    return new HostNameDiagnostics(InetAddress::getAllByName, AdvertisedAddress.ofThisMachine());
  }

  /**
   * Returns the problems with the bind address, the advertised address and the Raft members. The
   * first two are not checked if the server and all members use loopback addresses.
   */
  public List<NodeStartException> findProblems(EscrowSettings settings) {
    List<NodeStartException> found = new ArrayList<>();
    String bind = settings.bindAddress();
    String advertised = settings.effectiveAdvertisedAddress();
    List<String> members = members(settings);
    boolean membersElsewhere =
        members.stream()
            .map(HostNameDiagnostics::host)
            .anyMatch(it -> !AdvertisedAddress.isWrittenAsLocal(it));
    boolean open = !AdvertisedAddress.isWrittenAsLocal(bind);
    if (open && isName(bind) && isLoopback(bind)) {
      found.add(loopback(BIND, bind, "clients on other machines cannot connect"));
    }
    if (open || membersElsewhere) {
      advertised(settings, advertised, membersElsewhere).ifPresent(found::add);
    }
    found.addAll(ofMembers(members));
    return List.copyOf(found);
  }

  private Optional<NodeStartException> advertised(
      EscrowSettings settings, String host, boolean membersElsewhere) {
    if (AdvertisedAddress.isWrittenAsLocal(host)) {
      return settings.cluster().shards() > 0 && membersElsewhere
          ? Optional.of(
              problem(
                  ADVERTISED + "=" + host,
                  "clients on other machines would connect to their own machine instead of"
                      + " this server",
                  "Set it to this server's host name, as in storage.raft.members."))
          : Optional.empty();
    }
    List<InetAddress> addresses = resolve(host);
    if (addresses.isEmpty()) {
      return Optional.of(unknown(ADVERTISED, host));
    }
    if (addresses.stream().allMatch(InetAddress::isLoopbackAddress)) {
      return Optional.of(
          loopback(
              ADVERTISED,
              host,
              "the name refers to different machines for local and remote clients"));
    }
    boolean another = addresses.stream().noneMatch(own::contains);
    return membersElsewhere && another
        ? Optional.of(
            problem(
                ADVERTISED + "=" + host,
                "the name resolves to %s, which is not an address of this machine %s"
                    .formatted(text(addresses), text(own)),
                "Correct DNS or /etc/hosts. No action is needed if that address forwards"
                    + " connections to this machine."))
        : Optional.empty();
  }

  /** Finds the Raft members whose host names cannot be resolved, or resolve to the same address. */
  private List<NodeStartException> ofMembers(List<String> members) {
    String setting = EscrowSettings.PREFIX + ".storage.raft." + MEMBERS;
    List<NodeStartException> found = new ArrayList<>();
    Map<String, String> places = new HashMap<>();
    for (String member : members) {
      List<InetAddress> addresses = resolve(host(member));
      if (addresses.isEmpty()) {
        found.add(unknown(setting, host(member)));
        continue;
      }
      String place =
          addresses.getFirst().getHostAddress() + member.substring(host(member).length());
      @Nullable String duplicate = places.putIfAbsent(place, member);
      if (duplicate != null) {
        found.add(
            problem(
                setting,
                duplicate + " and " + member + " both resolve to " + place,
                "Give each server its own address, in DNS or in /etc/hosts."));
      }
    }
    return found;
  }

  private static List<String> members(EscrowSettings settings) {
    String members = settings.storage().options().getOrDefault(MEMBERS, "");
    return settings.cluster().shards() == 0 ? List.of() : ListSetting.split(members, ",");
  }

  private static String host(String member) {
    int colon = member.lastIndexOf(':');
    return colon < 0 ? member : member.substring(0, colon);
  }

  private static boolean isName(String host) {
    return AdvertisedAddress.literal(host).isEmpty();
  }

  private boolean isLoopback(String host) {
    List<InetAddress> addresses = resolve(host);
    return !addresses.isEmpty() && addresses.stream().allMatch(InetAddress::isLoopbackAddress);
  }

  private List<InetAddress> resolve(String host) {
    try {
      return List.of(names.of(host));
    } catch (UnknownHostException e) {
      return List.of();
    }
  }

  private NodeStartException loopback(String setting, String host, String effect) {
    String real = own.isEmpty() ? "the machine's own address" : own.getFirst().getHostAddress();
    return problem(
        setting + "=" + host,
        host + " is " + text(resolve(host)) + " on this machine: " + effect,
        "In /etc/hosts, map %s instead of that address to %s%s"
            .formatted(real, host, setting.equals(BIND) ? ", or set " + BIND + "=0.0.0.0." : "."));
  }

  private static NodeStartException unknown(String setting, String host) {
    return problem(
        setting,
        "the name " + host + " cannot be resolved on this machine",
        "Add it to DNS or to /etc/hosts, or correct the setting.");
  }

  private static NodeStartException problem(String where, String why, String remedy) {
    return new NodeStartException(
        "Other machines may not be able to reach this server", where, why, remedy);
  }

  private static String text(List<InetAddress> addresses) {
    return String.join(", ", addresses.stream().map(InetAddress::getHostAddress).toList());
  }
}
