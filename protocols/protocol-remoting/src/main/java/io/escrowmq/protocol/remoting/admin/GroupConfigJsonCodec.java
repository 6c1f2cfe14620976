package io.escrowmq.protocol.remoting.admin;

import static io.escrowmq.protocol.remoting.wire.JsonWriter.object;

import io.escrowmq.json.reader.JsonObject;
import io.escrowmq.protocol.remoting.wire.ProtocolException;
import io.escrowmq.protocol.remoting.wire.ProtocolException.Fault;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.RetryPolicy;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Converts consumer group settings to and from the JSON of RocketMQ's admin tools. */
final class GroupConfigJsonCodec {
  private static final String EXPONENTIAL = "EXPONENTIAL";
  private static final String CUSTOMIZED = "CUSTOMIZED";

  /** The RocketMQ settings that this server stores but ignores, with their defaults. */
  private static final Map<String, String> IGNORED_SETTINGS =
      Map.of(
          "consumeFromMinEnable", "false",
          "brokerId", "0",
          "whichBrokerWhenConsumeSlowly", "1",
          "groupSysFlag", "0",
          "consumeTimeoutMinute", "15");

  private GroupConfigJsonCodec() {}

  static GroupConfig config(JsonObject group) {
    Map<String, String> others = new LinkedHashMap<>();
    IGNORED_SETTINGS.forEach((name, absent) ->
        others.put(
            name,
            isBoolean(absent)
                ? Boolean.toString(group.flagOr(name, Boolean.parseBoolean(absent)))
                : Long.toString(group.numberOr(name, Long.parseLong(absent)))));
    return new GroupConfig(
        group.text("groupName"),
        group.flagOr("consumeEnable", true),
        group.flagOr("consumeBroadcastEnable", true),
        group.flag("consumeMessageOrderly"),
        group.flagOr("notifyConsumerIdsChangedEnable", true),
        group.intOr("retryQueueNums", 1),
        group.intOr("retryMaxTimes", 16),
        stripChangePrefixes(group.textMap("attributes")),
        others,
        retryPolicy(group.objectOrNull("groupRetryPolicy")));
  }

  /** Returns the attributes that a request names with the prefix {@code -}. */
  static Set<String> removedAttributes(JsonObject group) {
    return group.textMap("attributes").keySet().stream()
        .filter(name -> name.startsWith("-"))
        .map(name -> name.substring(1))
        .collect(Collectors.toSet());
  }

  private static Map<String, String> stripChangePrefixes(Map<String, String> changes) {
    Map<String, String> attributes = new LinkedHashMap<>();
    changes.forEach((name, value) -> {
      if (!name.startsWith("-")) {
        attributes.put(name.startsWith("+") ? name.substring(1) : name, value);
      }
    });
    return attributes;
  }

  private static RetryPolicy retryPolicy(@Nullable JsonObject policy) {
    if (policy == null) {
      return RetryPolicy.LEVELS;
    }
    JsonObject exponential = policy.objectOrNull("exponentialRetryPolicy");
    JsonObject customized = policy.objectOrNull("customizedRetryPolicy");
    return switch (policy.textOr("type", CUSTOMIZED)) {
      case EXPONENTIAL ->
          exponential == null
              ? RetryPolicy.LEVELS
              : new RetryPolicy.Exponential(
                  exponential.numberOr("initial", 5_000),
                  exponential.numberOr("max", 7_200_000),
                  exponential.numberOr("multiplier", 2));
      case CUSTOMIZED ->
          customized == null
              ? RetryPolicy.LEVELS
              : new RetryPolicy.Customized(customized.numbers("next"));
      default ->
          throw new ProtocolException(
              Fault.BAD_BODY,
              "the retry policy's type must be EXPONENTIAL or CUSTOMIZED, not "
                  + policy.textOr("type", ""));
    };
  }

  static Object json(GroupConfig group) {
    Map<Object, Object> json = object("attributes", group.attributes());
    Map<String, String> others = new TreeMap<>(IGNORED_SETTINGS);
    others.putAll(group.others());
    others.forEach((name, value) -> json.put(name, typedValue(name, value)));
    json.putAll(
        object(
            "consumeBroadcastEnable", group.broadcasts(),
            "consumeEnable", group.consumes(),
            "consumeMessageOrderly", group.ordered(),
            "groupName", group.name(),
            "groupRetryPolicy", json(group.retryPolicy()),
            "notifyConsumerIdsChangedEnable", group.notifies(),
            "retryMaxTimes", group.maxRetries(),
            "retryQueueNums", group.retryQueues()));
    return json;
  }

  /**
   * Parses the stored text of a group setting as a boolean or a number. Other text yields the
   * setting's default, or is returned unchanged if the setting has no default.
   */
  private static Object typedValue(String name, String value) {
    if (isBoolean(value)) {
      return Boolean.valueOf(value);
    }
    try {
      return Long.valueOf(value);
    } catch (NumberFormatException _) {
      // A stored value may be arbitrary text. Use the default instead, so that one such group does
      // not prevent listing all groups.
      String absent = IGNORED_SETTINGS.get(name);
      return absent == null ? value : typedValue(name, absent);
    }
  }

  private static boolean isBoolean(String value) {
    return value.equals("true") || value.equals("false");
  }

  private static Object json(RetryPolicy policy) {
    return switch (policy) {
      case RetryPolicy.Levels _ -> object("type", CUSTOMIZED);
      case RetryPolicy.Exponential(long initial, long max, long multiplier) -> {
        Object rule = object("initial", initial, "max", max, "multiplier", multiplier);
        yield object("exponentialRetryPolicy", rule, "type", EXPONENTIAL);
      }
      case RetryPolicy.Customized(var delays) ->
          object("customizedRetryPolicy", object("next", delays), "type", CUSTOMIZED);
    };
  }
}
