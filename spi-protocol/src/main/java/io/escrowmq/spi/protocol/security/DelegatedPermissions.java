package io.escrowmq.spi.protocol.security;

import java.net.InetAddress;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Some of a user's permissions, for a program that acts for the user under another login. */
record DelegatedPermissions(String login, Principal owner, Set<Need> scope) {

  Optional<String> refusal(Need need, InetAddress from) {
    Set<Action> delegated =
        need.anyOf().stream()
            .filter(action -> scope.contains(new Need(need.resource(), action)))
            .collect(Collectors.toSet());
    return delegated.isEmpty()
        ? Optional.of(
            login
                + " may not use "
                + need.resource().text()
                + " in this way: its script does not need the permission")
        : owner.refusal(new Need(need.resource(), delegated), from);
  }
}
