package io.escrowmq.protocol.grpc;

import io.escrowmq.protocol.grpc.v2.Code;
import io.escrowmq.protocol.grpc.v2.Resource;
import java.util.List;

/**
 * Converts the names of topics and groups. The broker stores a namespaced name as {@code namespace%name}, like remoting clients do; a retry or dead-letter topic keeps its prefix in front.
 */
final class Names {

  /**
   * The broker's limit for the longest names, those of retry and dead-letter topics.
   */
  private static final int MOST_CHARACTERS = 255;

  private static final char SEPARATOR = '%';
  private static final List<String> BEGINNINGS = List.of("%RETRY%", "%DLQ%");

  private Names() {}

  /**
   * Returns the broker's name of a topic.
   */
  static String topic(Resource topic) {
    return full(topic, Code.ILLEGAL_TOPIC, "topic");
  }

  /**
   * Returns the broker's name of a group.
   */
  static String group(Resource group) {
    return full(group, Code.ILLEGAL_CONSUMER_GROUP, "consumer group");
  }

  private static String full(Resource resource, Code refusal, String what) {
    String name = resource.getName();
    if (name.isBlank()) {
      throw new CallException(refusal, "the call names no " + what);
    }
    String namespace = resource.getResourceNamespace();
    if (name.length() + namespace.length() > MOST_CHARACTERS) {
      throw new CallException(
          refusal, "the name of a " + what + " has at most " + MOST_CHARACTERS + " characters");
    }
    if (namespace.isEmpty()) {
      return name;
    }
    String beginning = beginning(name);
    return beginning + namespace + SEPARATOR + name.substring(beginning.length());
  }

  /**
   * Splits the broker's name into namespace and name.
   */
  static Resource resource(String full) {
    String beginning = beginning(full);
    int end = full.indexOf(SEPARATOR, beginning.length());
    if (end <= beginning.length()) {
      return Resource.newBuilder().setName(full).build();
    }
    return Resource.newBuilder()
        .setResourceNamespace(full.substring(beginning.length(), end))
        .setName(beginning + full.substring(end + 1))
        .build();
  }

  private static String beginning(String name) {
    for (String beginning : BEGINNINGS) {
      if (name.startsWith(beginning)) {
        return beginning;
      }
    }
    return "";
  }
}
