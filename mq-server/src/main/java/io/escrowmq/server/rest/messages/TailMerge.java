package io.escrowmq.server.rest.messages;

import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.BrokerResponse;
import io.escrowmq.server.rest.BrokerResponses;
import io.escrowmq.server.rest.ClusterCursor;
import io.escrowmq.server.rest.JsonFigures;
import io.escrowmq.server.rest.MergeFunction;
import io.escrowmq.server.rest.ScatterGather;
import io.escrowmq.server.rest.forwarding.BrokerHttpClient;
import io.escrowmq.server.rest.messages.MessageController.Messages;
import io.escrowmq.server.rest.messages.TailController.TailRequest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Follows a topic on all brokers, oldest message first. The key of an offset is {@code
 * broker/queue}. Fails while a broker is missing, because its messages would come out of order.
 */
@Component
final class TailMerge implements MergeFunction {

  private static final String OFFSETS = "offsets";
  private static final String MESSAGES = "messages";
  private static final Pattern OFFSET_KEY = Pattern.compile("(?:(.+)/)?(\\d{1,9})");

  /**
   * A larger limit is divided among the brokers, so that most of the read messages are returned.
   */
  private static final int MAX_UNDIVIDED_LIMIT = 100;

  private final BrokerResolver brokers;
  private final BrokerHttpClient client;

  TailMerge(BrokerResolver brokers, BrokerHttpClient client) {
    this.brokers = brokers;
    this.client = client;
  }

  @Override
  public BrokerResponse merge(ScatterGather request) {
    ObjectNode body = request.body(ObjectNode.class);
    TailRequest input = request.withBody(body.deepCopy().without(OFFSETS)).body(TailRequest.class);
    int limit = MessageRequestValidator.limit(input.limit());
    if (input.last() != null && input.from() == null && !body.hasNonNull(OFFSETS)) {
      body.without("last").set(OFFSETS, beforeNewest(request, input.queue(), input.last()));
    }
    body.put(
        "limit", Math.min(limit, Math.max(MAX_UNDIVIDED_LIMIT, limit / request.brokers().size())));
    BrokerResponses pages = read(request, body, input.queue());
    ObjectNode offsets = offsets(pages);
    List<ObjectNode> unsorted = new ArrayList<>(pages.entries(MESSAGES));
    // A second read shows each broker's next message, which may also have arrived since the first
    // read.
    List<ObjectNode> following =
        unsorted.isEmpty()
            ? List.of()
            : read(
                    request,
                    body.objectNode()
                        .put("queue", input.queue())
                        .put("limit", 1)
                        .set(OFFSETS, offsets),
                    input.queue())
                .entries(MESSAGES);
    ObjectNode page = body.objectNode();
    page.putArray(MESSAGES).addAll(takeOldest(unsorted, following, limit));
    unsorted
        .reversed()
        .forEach(it -> offsets.set(broker(it) + "/" + it.path("queue"), it.path("offset")));
    Collection<JsonNode> parts = pages.bodies(JsonNode.class).values();
    page.set(OFFSETS, offsets)
        .put(
            "atEnd",
            unsorted.isEmpty() && parts.stream().allMatch(it -> it.path("atEnd").asBoolean()))
        .put(
            "approximateOrder",
            parts.stream().anyMatch(it -> it.path("approximateOrder").asBoolean()));
    page.putArray("jumps").addAll(pages.entries("jumps"));
    page.putArray("notes")
        .addAll(parts.stream().flatMap(it -> it.path("notes").valueStream()).distinct().toList());
    return pages.merged(page);
  }

  /**
   * Removes the oldest messages, in each broker's own order, until a following message is older.
   */
  private static List<ObjectNode> takeOldest(
      List<ObjectNode> unsorted, List<ObjectNode> following, int limit) {
    Map<String, Deque<ObjectNode>> queues = new LinkedHashMap<>();
    Stream.concat(unsorted.stream(), following.stream())
        .forEach(it -> queues.computeIfAbsent(broker(it), _ -> new ArrayDeque<>()).add(it));
    List<ObjectNode> taken = new ArrayList<>();
    while (taken.size() < limit && !unsorted.isEmpty()) {
      ObjectNode oldest =
          queues.values().stream()
              .filter(it -> !it.isEmpty())
              .min(Comparator.comparing(Deque::getFirst, JsonFigures.byTime("storedAt")))
              .orElseThrow()
              .removeFirst();
      if (!unsorted.remove(oldest)) {
        break;
      }
      taken.add(oldest);
    }
    return taken;
  }

  private static BrokerResponses read(
      ScatterGather request, ObjectNode body, @Nullable Integer queue) {
    return BrokerResponses.gather(
            request.brokers(),
            broker -> {
              ObjectNode own = body.deepCopy();
              if (body.get(OFFSETS) instanceof ObjectNode all) {
                // A plain number selects that queue on every broker. In the offsets of a whole
                // topic, it dates from a time with one shard.
                String implied = queue == null ? request.brokers().getFirst() : broker;
                ObjectNode offsets = own.putObject(OFFSETS);
                all.forEachEntry((key, offset) -> {
                  Matcher parts = OFFSET_KEY.matcher(key);
                  String owner =
                      parts.matches() ? Objects.requireNonNullElse(parts.group(1), implied) : "";
                  if (!request.brokers().contains(owner)) {
                    throw MessageRequestValidator.invalid("'offsets' has the unknown queue " + key);
                  }
                  if (owner.equals(broker)) {
                    offsets.set(parts.group(2), offset);
                  }
                });
              }
              return request.withBody(own).send(broker);
            })
        .havingQueue(queue)
        .requireAll();
  }

  private static ObjectNode offsets(BrokerResponses pages) {
    ObjectNode offsets = JsonNodeFactory.instance.objectNode();
    pages
        .bodies(JsonNode.class)
        .forEach((broker, page) ->
            page.path(OFFSETS)
                .forEachEntry((queue, offset) -> offsets.set(broker + "/" + queue, offset)));
    return offsets;
  }

  /** Returns the offsets at which the newest messages of the cluster begin. */
  private ObjectNode beforeNewest(ScatterGather request, @Nullable Integer queue, int count) {
    TailController.checkLast(count);
    BrokerResponses ends =
        read(
            request,
            JsonNodeFactory.instance.objectNode().put("queue", queue).put("last", 0),
            queue);
    ObjectNode offsets = offsets(ends);
    BiConsumer<String, Long> lower =
        (key, offset) -> offsets.put(key, Math.min(offset, offsets.path(key).asLong(offset)));
    ends.entries(MESSAGES)
        .forEach(
            it -> lower.accept(broker(it) + "/" + it.path("queue"), it.path("offset").asLong()));
    String cursor = "";
    for (int wanted = count; wanted > 0 && cursor != null; ) {
      ScatterGather browse =
          client.request(
              brokers.request(),
              "GET",
              "/api/v1/messages",
              Map.of(
                  "topic",
                  brokers.nameInPath(),
                  "queue",
                  Objects.toString(queue, ""),
                  "limit",
                  Integer.toString(wanted),
                  "cursor",
                  cursor));
      Messages page =
          MessagePageMerge.newest(
              ClusterCursor.of(browse)
                  .gather(browse)
                  .havingQueue(queue)
                  .requireAll()
                  .bodies(Messages.class),
              wanted,
              List.of());
      page.messages().forEach(it -> lower.accept(it.broker() + "/" + it.queue(), it.offset()));
      wanted -= page.messages().size();
      cursor = page.nextCursor();
    }
    return offsets;
  }

  private static String broker(JsonNode message) {
    return message.path(BrokerResolver.BROKER).asString();
  }
}
