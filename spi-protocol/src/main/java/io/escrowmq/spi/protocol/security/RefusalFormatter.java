package io.escrowmq.spi.protocol.security;

import io.escrowmq.spi.storage.OwnCommand;
import java.net.InetAddress;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Explains why a user lacks a permission. Stateless. */
final class RefusalFormatter {

  private RefusalFormatter() {}

  static String explain(Principal user, Need need, InetAddress from, @Nullable PolicyEntry denial) {
    String wanted =
        need.anyOf().stream().map(Action::label).sorted().collect(Collectors.joining(" or "));
    String summary =
        "user %s may not %s %s from %s"
            .formatted(user.name(), wanted, need.resource().text(), from.getHostAddress());
    if (denial != null) {
      return summary + ": its entry for " + denial.resources().text() + " denies it";
    }
    if (user.isExternal()) {
      return summary + ": its groups grant only the roles " + user.roles();
    }
    return summary
        + ": no entry of its access control list allows it. An administrator can add one: "
        + OwnCommand.here()
        + " acl allow "
        + user.name()
        + " "
        + need.resource().text()
        + " "
        + need.anyOf().stream().map(Action::label).sorted().findFirst().orElse("All");
  }
}
