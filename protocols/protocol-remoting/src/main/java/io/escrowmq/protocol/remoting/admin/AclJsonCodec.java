package io.escrowmq.protocol.remoting.admin;

import static io.escrowmq.protocol.remoting.wire.JsonWriter.object;

import io.escrowmq.json.reader.JsonObject;
import io.escrowmq.protocol.remoting.request.RequestFields;
import io.escrowmq.protocol.remoting.wire.ProtocolException;
import io.escrowmq.protocol.remoting.wire.ProtocolException.Fault;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Acl.Policy;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.AddressRange;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.PolicyEntry.Decision;
import io.escrowmq.spi.protocol.security.ResourcePattern;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Converts users and access control lists to and from the JSON of RocketMQ's admin tools. */
final class AclJsonCodec {
  private static final String SUBJECT = "User:";

  private AclJsonCodec() {}

  static User user(String name, JsonObject root) {
    return new User(
        name,
        new Secret(root.textOr("password", "")),
        Objects.requireNonNullElse(type(root), User.Type.NORMAL),
        Objects.requireNonNullElse(status(root), User.Status.ENABLED));
  }

  /** Returns the user type, or null if the request does not specify one. */
  static User.@Nullable Type type(JsonObject root) {
    String text = root.textOr("userType", "");
    return text.isEmpty()
        ? null
        : parseEnum(text, User.Type.values(), User.Type::label, "user type");
  }

  /** Returns the user status, or null if the request does not specify one. */
  static User.@Nullable Status status(JsonObject root) {
    String text = root.textOr("userStatus", "");
    return text.isEmpty()
        ? null
        : parseEnum(text, User.Status.values(), User.Status::label, "user status");
  }

  /** Returns the user name from the {@code subject} field, which has the form {@code User:name}. */
  static String subject(RequestFields fields) {
    String subject = fields.text("subject");
    if (!subject.regionMatches(true, 0, SUBJECT, 0, SUBJECT.length())
        || subject.length() == SUBJECT.length()) {
      throw invalidField("subject", subject, "User:name");
    }
    return subject.substring(SUBJECT.length());
  }

  static String subject(Acl acl) {
    return SUBJECT + acl.user();
  }

  static Policy policy(String text) {
    return switch (text.toLowerCase(Locale.ROOT)) {
      case "", "custom" -> Policy.CUSTOM;
      case "default" -> Policy.DEFAULT;
      default -> throw invalidField("policy type", text, "Custom or Default");
    };
  }

  static Map<Policy, List<PolicyEntry>> entries(JsonObject root) {
    Map<Policy, List<PolicyEntry>> entries = new EnumMap<>(Policy.class);
    for (JsonObject policy : root.objects("policies")) {
      for (JsonObject entry : policy.objects("entries")) {
        entries
            .computeIfAbsent(policy(policy.textOr("policyType", "")), _ -> new ArrayList<>())
            .add(entry(entry));
      }
    }
    if (entries.isEmpty()) {
      throw new ProtocolException(
          Fault.BAD_BODY, "the access control list has no entries; give at least one");
    }
    return entries;
  }

  private static PolicyEntry entry(JsonObject entry) {
    Set<Action> actions =
        entry.texts("actions").stream()
            .map(it -> parseOrReject(it, Action::of, "action", "one of " + actionLabels()))
            .collect(Collectors.toSet());
    if (actions.isEmpty()) {
      throw invalidField("list of actions", "", "at least one of " + actionLabels());
    }
    return new PolicyEntry(
        pattern(entry.text("resource")),
        actions,
        entry.texts("sourceIps").stream()
            .map(it ->
                parseOrReject(
                    it,
                    AddressRange::parse,
                    "source",
                    "an IP address or a range such as 10.0.0.0/8"))
            .toList(),
        parseEnum(entry.text("decision"), Decision.values(), Decision::label, "decision"));
  }

  private static String actionLabels() {
    return Stream.of(Action.values()).map(Action::label).collect(Collectors.joining(", "));
  }

  static List<ResourcePattern> patterns(String text) {
    return Stream.of(text.split(",", -1))
        .map(String::strip)
        .filter(it -> !it.isEmpty())
        .map(AclJsonCodec::pattern)
        .toList();
  }

  private static ResourcePattern pattern(String text) {
    return parseOrReject(
        text,
        ResourcePattern::parse,
        "resource",
        "* or TYPE:NAME, where TYPE is Cluster, Topic or Group, and NAME is a name, a"
            + " prefix followed by *, or *");
  }

  private static <T> T parseOrReject(
      String text, Function<String, Optional<T>> reader, String fieldName, String expected) {
    return reader.apply(text.strip()).orElseThrow(() -> invalidField(fieldName, text, expected));
  }

  private static <T> T parseEnum(
      String text, T[] all, Function<T, String> label, String fieldName) {
    return Stream.of(all)
        .filter(it -> label.apply(it).equalsIgnoreCase(text.strip()))
        .findFirst()
        .orElseThrow(() ->
            invalidField(
                fieldName, text, Stream.of(all).map(label).collect(Collectors.joining(" or "))));
  }

  private static ProtocolException invalidField(String fieldName, String text, String expected) {
    return new ProtocolException(
        Fault.BAD_FIELD, "the " + fieldName + " is '" + text + "'; it must be " + expected);
  }

  /** Omits the password, which RocketMQ shows to super users. */
  static Object json(User user) {
    return object(
        "username", user.name(),
        "userType", user.type().label(),
        "userStatus", user.status().label());
  }

  static Object json(Acl acl) {
    List<Object> policies = new ArrayList<>();
    for (Policy policy : Policy.values()) {
      List<Object> entries = acl.entries(policy).stream().map(AclJsonCodec::json).toList();
      if (!entries.isEmpty()) {
        String type = policy == Policy.CUSTOM ? "Custom" : "Default";
        policies.add(object("policyType", type, "entries", entries));
      }
    }
    return object("subject", subject(acl), "policies", policies);
  }

  private static Object json(PolicyEntry entry) {
    List<String> sources = entry.sources().stream().map(AddressRange::text).toList();
    return object(
        "resource", entry.resources().text(),
        "actions", entry.actions().stream().map(Action::label).sorted().toList(),
        "sourceIps", sources.isEmpty() ? null : sources,
        "decision", entry.decision().label());
  }
}
