package io.escrowmq.server.rest.access;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.server.rest.AnsweredBy;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.AddressRange;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.PolicyEntry.Decision;
import io.escrowmq.spi.protocol.security.ResourcePattern;
import io.escrowmq.spi.protocol.security.Role;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * The permissions of local users. {@code /api/v1/permissions} also has directory users and single
 * changes.
 */
@RestController
@RequiresRole(Role.LOOK)
@AnsweredBy(AnsweredBy.RouteTarget.CATALOG)
@RequestMapping("/api/v1/users/{name}/rights")
record RightsController(PermissionController permissions) {

  /**
   * An entry of an access control list.
   *
   * @param resource for example {@code Topic:orders*}
   * @param actions for example {@code Pub}
   * @param decision {@code ALLOW} if absent
   * @param addresses the source addresses to which the entry applies; all addresses if absent or
   *     empty
   */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  record Entry(
      @Nullable String resource,
      @Nullable List<String> actions,
      @Nullable Decision decision,
      @Nullable List<String> addresses) {

    static Entry of(PolicyEntry entry) {
      return new Entry(
          entry.resources().text(),
          entry.actions().stream().map(Action::label).sorted().toList(),
          entry.decision(),
          entry.sources().stream().map(AddressRange::text).toList());
    }

    PolicyEntry parsed() {
      List<Action> requested = parseAll("action", actions, Action::of);
      if (requested.isEmpty()) {
        throw ApiException.invalid(
            "The entry for " + resource + " has no actions",
            "Add at least one action, for example Pub.");
      }
      return new PolicyEntry(
          parseOne("resource", String.valueOf(resource), ResourcePattern::parse),
          requested.stream().collect(Collectors.toSet()),
          parseAll("address", addresses, AddressRange::parse),
          decision == null ? Decision.ALLOW : decision);
    }

    private static <T> List<T> parseAll(
        String what, @Nullable List<String> texts, Function<String, Optional<T>> reader) {
      return texts == null
          ? List.of()
          : texts.stream().map(text -> parseOne(what, String.valueOf(text), reader)).toList();
    }

    private static <T> T parseOne(String what, String text, Function<String, Optional<T>> reader) {
      return reader
          .apply(text)
          .orElseThrow(() ->
              ApiException.invalid(
                  "'" + text + "' is not a valid " + what,
                  "Write a resource like Topic:orders, Topic:orders*, Path:plant/+/temp or Group:*, and an"
                      + " address like 10.0.0.0/8. The actions are Pub, Sub, Create, Update,"
                      + " Delete, Get, List and All."));
    }
  }

  /**
   * The permissions of a user.
   *
   * @param defaults the entries that apply if no other entry matches, as RocketMQ's tools can set
   *     them; absent if there are none
   */
  record Rights(
      @Nullable List<Entry> entries,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) @Nullable List<Entry> defaults) {

    static Rights of(Acl acl) {
      return new Rights(
          acl.custom().stream().map(Entry::of).toList(),
          acl.defaults().stream().map(Entry::of).toList());
    }
  }

  /**
   * The new entries of a user's access control list. If the defaults are absent, they stay
   * unchanged.
   */
  record RightsRequest(
      @Nullable List<Entry> entries, @Nullable List<Entry> defaults, @Nullable String reason) {}

  /**
   * Returns a user's permissions on topics, groups and the cluster.
   *
   * @param name the user's name, or {@code *} for the device paths of all users
   */
  @GetMapping
  Rights show(@PathVariable String name) {
    return Rights.of(permissions.find(name));
  }

  /**
   * Replaces a user's permissions.
   *
   * @param name the user's name, or {@code *} for the device paths of all users
   */
  @PutMapping
  @RequiresRole(Role.ADMIN)
  Rights put(@PathVariable String name, @RequestBody RightsRequest request) {
    PermissionController.Permissions stored =
        permissions.replace(
            new PermissionController.PermissionChange(
                name, request.entries(), request.defaults(), null, request.reason()));
    return new Rights(stored.entries(), stored.defaults());
  }
}
