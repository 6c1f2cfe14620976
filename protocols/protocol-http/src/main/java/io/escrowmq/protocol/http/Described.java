package io.escrowmq.protocol.http;

import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.http.api.MessageFields;
import io.escrowmq.json.reader.JsonObject;
import io.escrowmq.spi.protocol.messages.PlainMessage;
import java.nio.ByteBuffer;
import java.util.Set;

/**
 * A message as specified in a send request.
 * @param group the producer group
 */
record Described(PlainMessage message, String group) {

  private static final String TOPIC = "topic";
  private static final String GROUP = "group";
  private static final String TAG = "tag";
  private static final String KEY = "key";
  private static final String ORDERING_KEY = "orderingKey";
  private static final String DELIVER_AT = "deliverAt";
  private static final String DELAY = "delayMs";
  private static final String PROPERTY = "property.";

  private static final Set<String> PARAMETERS =
      Set.of(TOPIC, GROUP, TAG, KEY, ORDERING_KEY, DELIVER_AT, DELAY);

  /**
   * Parses the message from the query parameters; the request body is the message body.
   */
  static Described by(Query query, ByteBuffer body, long nowMs) {
    query.refuseOthers(PARAMETERS, PROPERTY);
    String topic =
        query
            .one(TOPIC)
            .filter(it -> !it.isBlank())
            .orElseThrow(() -> HttpProblemException.missing(TOPIC));
    long delayMs = query.number(DELAY, 0, 0, MessageFields.MAX_DELAY_MS);
    return new Described(
        new PlainMessage(
            topic,
            body,
            query.one(TAG).orElse(""),
            query.all(KEY),
            query.one(ORDERING_KEY).orElse(""),
            MessageFields.deliverAtMs(query.one(DELIVER_AT), delayMs, nowMs),
            query.startingWith(PROPERTY)),
        query.one(GROUP).orElse(Sending.GROUP));
  }

  /**
   * Parses the message from the fields of a JSON object, which may have other fields too.
   */
  static Described by(JsonObject members, long nowMs) {
    String topic = members.text(TOPIC);
    long delayMs = members.number(DELAY, 0, 0, MessageFields.MAX_DELAY_MS);
    return new Described(
        new PlainMessage(
            topic,
            MessageFields.body(members.optionalText("body"), members.optionalText("bodyBase64")),
            MessageFields.tag(members.optionalText(TAG), members.optionalText("tags")),
            members.texts("keys"),
            members.textOr(ORDERING_KEY, ""),
            MessageFields.deliverAtMs(members.textOrNumber(DELIVER_AT), delayMs, nowMs),
            members.textMap("properties")),
        members.textOr(GROUP, Sending.GROUP));
  }
}
