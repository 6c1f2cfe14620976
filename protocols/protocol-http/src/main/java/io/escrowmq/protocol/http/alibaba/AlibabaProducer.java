package io.escrowmq.protocol.http.alibaba;

/**
 * A transactional producer that polls for half messages or decides them.
 *
 * @param user empty if authentication is disabled
 * @param group the group that the request names, cut to 255 characters; empty if it names none
 */
public record AlibabaProducer(String topic, String user, String group) {

  private static final int MAX_GROUP_CHARS = 255;

  public AlibabaProducer {
    group = group.substring(0, Math.min(group.length(), MAX_GROUP_CHARS));
  }
}
