package io.escrowmq.links;

import io.escrowmq.broker.messages.PropertyTrimmer;
import io.escrowmq.links.protocol.LinkLimits;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.MessageProperties;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/** Reads and changes the message properties that concern links. Stateless. */
final class LinkProperties {

  /**
   * Flags in the second byte of the Base64 property {@code PropertyNames.DEVICE}; see {@code
   * docs/internals/formats/devices.md}.
   */
  private static final int RETAIN = 0x04;

  private static final int HAS_EXPIRY = 0x10;
  private static final int ENVELOPE_HEAD_CHARS = 4;
  private static final List<String> SENDER_PROPERTIES =
      List.of(PropertyNames.SENDER_USER, PropertyNames.SENDER_CLIENT_ID);

  private LinkProperties() {}

  /** Whether copying the message to the site would close a loop or exceed the limit of hops. */
  static boolean wouldLoop(String properties, String site) {
    return MessageProperties.find(properties, PropertyNames.LINK_VIA)
        .map(via -> List.of(via.split(",", -1)))
        .filter(sites -> sites.contains(site) || sites.size() >= LinkLimits.MAX_HOPS)
        .isPresent();
  }

  /**
   * Returns the comma-separated list of the sites that the message has passed through, with the
   * sending site appended.
   */
  static String via(String properties, String site) {
    return MessageProperties.find(properties, PropertyNames.LINK_VIA)
        .map(via -> via + "," + site)
        .orElse(site);
  }

  /**
   * Returns the properties as the receiver stores them. The device's user and client id get the
   * site as a prefix, because a site can vouch only for its own devices.
   */
  static String received(String properties, String site, String tagPrefix) {
    String text = properties;
    if (!tagPrefix.isEmpty()) {
      String tag = tagOf(text);
      text =
          MessageProperties.set(
              text,
              MessageProperties.TAGS,
              tag.isEmpty() ? tagPrefix : tagPrefix + "/" + (tag.equals("+") ? "" : tag));
    }
    for (String name : SENDER_PROPERTIES) {
      Optional<String> sender = MessageProperties.find(text, name);
      if (sender.isPresent()) {
        text = MessageProperties.set(text, name, site + "/" + sender.get());
      }
    }
    return MessageProperties.set(text, PropertyNames.LINK_VIA, via(text, site));
  }

  static String tagOf(String properties) {
    return MessageProperties.find(properties, MessageProperties.TAGS).orElse("");
  }

  /**
   * Adds the time that the message spent on this broker to the property with its total waiting
   * time, from which the receiver computes the message's expiry. Returns the properties unchanged
   * if there is no room, so that the receiver decides about this one message.
   */
  static String withWaitingTime(String properties, long waitedMs) {
    String text =
        MessageProperties.set(
            properties,
            PropertyNames.LINK_WAITED,
            Long.toString(PropertyNames.waitedMs(properties) + Math.max(0, waitedMs)));
    return PropertyTrimmer.fits(text) ? text : properties;
  }

  static boolean isRetained(String properties) {
    return (deviceFlags(properties) & RETAIN) != 0;
  }

  static boolean hasExpiry(String properties) {
    return (deviceFlags(properties) & HAS_EXPIRY) != 0;
  }

  private static int deviceFlags(String properties) {
    String envelope = MessageProperties.find(properties, PropertyNames.DEVICE).orElse("");
    if (envelope.length() < ENVELOPE_HEAD_CHARS) {
      return 0;
    }
    try {
      byte[] head = Base64.getDecoder().decode(envelope.substring(0, ENVELOPE_HEAD_CHARS));
      return head.length > 1 && head[0] == 1 ? head[1] : 0;
    } catch (IllegalArgumentException _) {
      // The value is not valid Base64, so it is not a device's envelope and has no flags.
      return 0;
    }
  }
}
