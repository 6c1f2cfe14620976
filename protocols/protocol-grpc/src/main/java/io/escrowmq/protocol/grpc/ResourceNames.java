package io.escrowmq.protocol.grpc;

import io.escrowmq.protocol.grpc.v2.Code;
import io.escrowmq.protocol.grpc.v2.Resource;
import java.util.List;

/**
 * Converts the names of topics and groups. The broker stores a namespaced name as {@code
 * namespace%name}, like remoting clients do; a retry or dead-letter topic keeps its prefix in
 * front.
 */
final class ResourceNames {

  /** The broker's limit for the longest names, those of retry and dead-letter topics. */
  private static final int MAX_CHARACTERS = 255;

  private static final char SEPARATOR = '%';
  private static final List<String> PREFIXES = List.of("%RETRY%", "%DLQ%");

  private ResourceNames() {}

  /** Returns the broker's name of a topic. */
  static String topic(Resource topic) {
    return full(topic, Code.ILLEGAL_TOPIC, "topic");
  }

  /** Returns the broker's name of a group. */
  static String group(Resource group) {
    return full(group, Code.ILLEGAL_CONSUMER_GROUP, "consumer group");
  }

  private static String full(Resource resource, Code refusal, String kind) {
    String name = resource.getName();
    if (name.isBlank()) {
      throw new CallException(refusal, "the call does not specify a " + kind);
    }
    String namespace = resource.getResourceNamespace();
    if (name.length() + namespace.length() > MAX_CHARACTERS) {
      throw new CallException(
          refusal, "the name of a " + kind + " may have at most " + MAX_CHARACTERS + " characters");
    }
    if (namespace.isEmpty()) {
      return name;
    }
    String prefix = prefix(name);
    return prefix + namespace + SEPARATOR + name.substring(prefix.length());
  }

  /** Splits the broker's name into namespace and name. */
  static Resource resource(String full) {
    String prefix = prefix(full);
    int end = full.indexOf(SEPARATOR, prefix.length());
    if (end <= prefix.length()) {
      return Resource.newBuilder().setName(full).build();
    }
    return Resource.newBuilder()
        .setResourceNamespace(full.substring(prefix.length(), end))
        .setName(prefix + full.substring(end + 1))
        .build();
  }

  private static String prefix(String name) {
    for (String prefix : PREFIXES) {
      if (name.startsWith(prefix)) {
        return prefix;
      }
    }
    return "";
  }
}
