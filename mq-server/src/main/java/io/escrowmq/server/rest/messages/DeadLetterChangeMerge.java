package io.escrowmq.server.rest.messages;

import io.escrowmq.server.rest.BrokerResponse;
import io.escrowmq.server.rest.BrokerResponses;
import io.escrowmq.server.rest.MergeFunction;
import io.escrowmq.server.rest.ScatterGather;
import io.escrowmq.server.rest.messages.DeadLetterChangeRequest.Position;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Resends, moves or purges the matching dead letters of all brokers. No broker changes anything
 * until all have accepted the preview. The cursor lists {@code broker~cursor} for each unfinished
 * broker.
 */
final class DeadLetterChangeMerge implements MergeFunction {

  @Override
  public BrokerResponse merge(ScatterGather request) {
    DeadLetterChangeRequest body = request.body(DeadLetterChangeRequest.class);
    if (body.messages() != null) {
      return changeSpecified(request, body, body.messages());
    }
    String cursor = body.cursor();
    if (cursor != null) {
      return sendAll(request, continuations(request, body, cursor));
    }
    Map<String, BrokerResponse> previews =
        request.withBody(body.forBroker(true, null, null)).sendToAll(Map.of());
    BrokerResponses _ = new BrokerResponses(previews).requireAll();
    BrokerResponse first = previews.values().iterator().next();
    previews.values().removeIf(DeadLetterListMerges::lacksGroup);
    if (previews.isEmpty() || !previews.values().stream().allMatch(BrokerResponse::ok)) {
      return previews.values().stream().filter(it -> !it.ok()).findFirst().orElse(first);
    }
    DeadLetterChangeResult sum = sum(previews);
    body.requireConfirmed(sum);
    if (body.previews()) {
      return BrokerResponse.merged(sum, previews.values());
    }
    Map<String, DeadLetterChangeRequest> parts = new LinkedHashMap<>();
    previews.forEach((broker, preview) -> {
      DeadLetterChangeResult own = preview.read(DeadLetterChangeResult.class);
      Long expected = body.expected() == null ? null : own.count();
      parts.put(broker, body.forBroker(false, expected, own.previewCursor()));
    });
    return sendAll(request, parts);
  }

  private static BrokerResponse changeSpecified(
      ScatterGather request, DeadLetterChangeRequest body, List<Position> positions) {
    if (positions.isEmpty()
        || positions.size() > DeadLetterDesk.MAX_LETTERS
        || positions.stream().anyMatch(Objects::isNull)) {
      return request.send(request.brokers().getFirst()); // which words the refusal
    }
    DeadLetterChangeRequest preview = body.forBroker(true, null, null);
    Map<String, List<Position>> owned = new LinkedHashMap<>();
    for (Position it : positions) {
      String owner =
          it.broker() != null
              ? it.broker()
              : request.withBody(preview.withMessages(List.of(it))).gather().onlyOwner();
      owned
          .computeIfAbsent(owner, _ -> new ArrayList<>())
          .add(new Position(it.queue(), it.offset(), null));
    }
    Map<String, BrokerResponse> previews = new LinkedHashMap<>();
    LinkedHashMap<String, DeadLetterChangeRequest> parts = new LinkedHashMap<>();
    owned.forEach((broker, own) -> {
      BrokerResponse response = request.withBody(preview.withMessages(own)).send(broker).orThrow();
      previews.put(broker, response);
      DeadLetterChangeResult effect = response.read(DeadLetterChangeResult.class);
      if (effect.resentBefore() + effect.superseded() + effect.handledCount() > 0) {
        // This broker will refuse, and must do so before another broker changes anything.
        parts.putFirst(broker, body.withMessages(own));
      } else {
        parts.put(broker, body.withMessages(own));
      }
    });
    body.requireExpected(sum(previews).count());
    return body.previews()
        ? BrokerResponse.merged(sum(previews), previews.values())
        : sendAll(request, parts);
  }

  private static Map<String, DeadLetterChangeRequest> continuations(
      ScatterGather request, DeadLetterChangeRequest body, String cursor) {
    Map<String, DeadLetterChangeRequest> parts = new LinkedHashMap<>();
    for (String entry : cursor.split(",", -1)) {
      String[] fields = entry.split("~", -1);
      if (fields.length != 2 || !request.brokers().contains(fields[0])) {
        throw MessageRequestValidator.invalid("'cursor' was not issued by this API");
      }
      parts.put(fields[0], body.forBroker(body.previews(), null, fields[1]));
    }
    return parts;
  }

  private static BrokerResponse sendAll(
      ScatterGather request, Map<String, DeadLetterChangeRequest> parts) {
    Map<String, BrokerResponse> done = new LinkedHashMap<>();
    for (Map.Entry<String, DeadLetterChangeRequest> part : parts.entrySet()) {
      BrokerResponse response = request.withBody(part.getValue()).send(part.getKey());
      if (!response.ok()) {
        return done.isEmpty()
            ? response
            : response.withDetail(
                "Applied on %s only: broker %s refused: %s"
                    .formatted(
                        String.join(", ", done.keySet()), part.getKey(), response.text("detail")),
                " Then repeat the request for the other brokers.");
      }
      done.put(part.getKey(), response);
    }
    return BrokerResponse.merged(sum(done), done.values());
  }

  private static DeadLetterChangeResult sum(Map<String, BrokerResponse> responses) {
    List<DeadLetterChangeResult> parts = new ArrayList<>();
    List<String> cursors = new ArrayList<>();
    List<String> previewCursors = new ArrayList<>();
    NavigableSet<String> groups = new TreeSet<>();
    responses.forEach((broker, response) -> {
      DeadLetterChangeResult part = response.read(DeadLetterChangeResult.class);
      parts.add(part);
      Optional.ofNullable(part.previewCursor())
          .ifPresent(it -> previewCursors.add(broker + "~" + it));
      Optional.ofNullable(part.groups()).ifPresent(groups::addAll);
      Optional.ofNullable(part.nextCursor()).ifPresent(it -> cursors.add(broker + "~" + it));
    });
    long handled = parts.stream().mapToLong(DeadLetterChangeResult::handledCount).sum();
    return new DeadLetterChangeResult(
        parts.getFirst().applied(),
        parts.stream().mapToLong(DeadLetterChangeResult::count).sum(),
        parts.getFirst().to(),
        groups.isEmpty() ? null : groups,
        parts.stream().mapToLong(DeadLetterChangeResult::resentBefore).sum(),
        parts.stream().mapToLong(DeadLetterChangeResult::superseded).sum(),
        handled == 0 ? null : handled,
        handled == 0 ? null : DeadLetterChangeResult.HANDLED_HINT,
        cursors.isEmpty(),
        cursors.isEmpty() ? null : String.join(",", cursors),
        previewCursors.size() == parts.size() ? String.join(",", previewCursors) : null);
  }
}
