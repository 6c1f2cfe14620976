package io.escrowmq.protocol.remoting;

import static io.escrowmq.protocol.remoting.wire.JsonWriter.object;

import io.escrowmq.protocol.remoting.request.RemotingRequest.Send;
import io.escrowmq.protocol.remoting.request.RequestFields;
import io.escrowmq.protocol.remoting.request.RequestParser;
import io.escrowmq.protocol.remoting.wire.ProtocolException;
import io.escrowmq.protocol.remoting.wire.ProtocolException.Fault;
import io.escrowmq.protocol.remoting.wire.RemotingResponse;
import io.escrowmq.protocol.remoting.wire.RequestCodes;
import io.escrowmq.protocol.remoting.wire.ResponseCodes;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.JointServices.Ended;
import io.escrowmq.spi.protocol.Routes;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.TransactionServices.Decision;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Handles the requests of multi-message transactions, which {@code
 * docs/internals/formats/native-transactions.md} specifies for clients. Never blocks.
 */
final class MultiMessageTxHandler {

  private static final Map<String, String> CAPABILITIES =
      Map.of("addOpens", "true", "maxMessages", Integer.toString(JointServices.MAX_MESSAGES));

  /**
   * The highest message sequence number that is accepted when a commit's list is parsed. It is far
   * above the number of messages that a transaction can have.
   */
  private static final int MAX_SEQUENCE_NUMBER = 100_000;

  private static final int MAX_QUOTED_LENGTH = 100;
  private static final String ALL = "all";
  private static final Pattern SEQUENCE_NUMBER = Pattern.compile("[0-9]{1,6}");

  private final BrokerServices services;
  private final Routes routes;

  MultiMessageTxHandler(BrokerServices services, Routes routes) {
    this.routes = routes;
    this.services = services;
  }

  /**
   * Handles a request.
   *
   * @param body valid only until this method returns
   */
  CompletionStage<RemotingResponse> handle(
      RequestFields request, ByteBuffer body, RemotingConnection from) {
    return switch (request.code()) {
      case RequestCodes.OPEN_TRANSACTION -> open(request, from);
      case RequestCodes.ADD_TO_TRANSACTION -> add(request, body, from);
      case RequestCodes.DECIDE_TRANSACTION -> decide(request, from);
      case RequestCodes.LIST_UNDECIDED_TRANSACTIONS -> undecidedKeys(request);
      default -> view(request);
    };
  }

  private JointServices multiMessage() {
    return services.sending().multiMessageTransactions();
  }

  /** Opens a transaction, or returns the transaction that was already opened with the same key. */
  private CompletionStage<RemotingResponse> open(RequestFields request, RemotingConnection from) {
    int immunity = request.numberOr("checkImmunitySeconds", -1);
    var opening =
        new JointServices.OpenRequest(
            request.text("producerGroup"),
            request.text("transactionKey"),
            from.clientIdOrAddress(),
            immunity < 0 ? Optional.empty() : Optional.of(Duration.ofSeconds(immunity)));
    if (!request.flag("existingOnly", false)) {
      return open(opening);
    }
    return multiMessage()
        .moves()
        .find(opening.producerGroup(), opening.key())
        .thenCompose(found ->
            found.location().isPresent()
                ? open(opening)
                : CompletableFuture.completedFuture(RemotingResponse.success(CAPABILITIES)));
  }

  private CompletionStage<RemotingResponse> open(JointServices.OpenRequest opening) {
    return multiMessage()
        .open(opening)
        .thenApply(opened -> {
          Map<String, String> fields = new HashMap<>(CAPABILITIES);
          fields.put("transactionId", opened.transactionId());
          fields.put("repeated", Boolean.toString(opened.repeated()));
          return RemotingResponse.success(fields);
        });
  }

  /**
   * Adds a message to the transaction with the given id. If the request has a key instead, opens
   * the transaction first if necessary.
   */
  private CompletionStage<RemotingResponse> add(
      RequestFields request, ByteBuffer body, RemotingConnection from) {
    String key = request.textOr("transactionKey", "");
    String id = key.isEmpty() ? request.text("transactionId") : "";
    int sequence = request.number("sequence");
    Send message = RequestParser.send(RequestCodes.SEND_MESSAGE, request, body);
    SendRequest send = SendRequestHandler.request(message, message.properties(), body, from);
    boolean ordered = request.flag("ordered", false);
    if (!key.isEmpty()) {
      return multiMessage()
          .addByKey(
              new JointServices.KeyedAddRequest(
                  key, from.clientIdOrAddress(), sequence, ordered, send))
          .thenApply(it -> added(it.transactionId(), it.added(), it.ordered()));
    }
    if (ordered) {
      throw new ProtocolException(
          Fault.BAD_FIELD,
          "request %s refused: 'ordered' needs the header field 'transactionKey'"
              .formatted(request.code()));
    }
    return multiMessage()
        .add(new JointServices.AddRequest(id, sequence, send))
        .thenApply(it -> added(id, it, false));
  }

  private static RemotingResponse added(String id, JointServices.Added added, boolean ordered) {
    Map<String, String> fields = new HashMap<>();
    fields.put("transactionId", id);
    fields.put("queueId", Integer.toString(added.queue()));
    fields.put("repeated", Boolean.toString(added.repeated()));
    if (ordered) {
      fields.put("ordered", "true");
    }
    return RemotingResponse.success(fields);
  }

  private CompletionStage<RemotingResponse> undecidedKeys(RequestFields request) {
    return multiMessage()
        .undecidedKeys(
            new JointServices.KeyQuery(
                request.text("producerGroup"),
                request.text("keyPrefix"),
                Optional.of(request.textOr("cursor", "")).filter(it -> !it.isEmpty())))
        .thenApply(page ->
            RemotingResponse.json(
                Map.of(
                    "cursor",
                    page.cursor().orElse(""),
                    "shards",
                    Integer.toString(routes.shardCount())),
                object("keys", page.keys())));
  }

  private CompletionStage<RemotingResponse> decide(RequestFields request, RemotingConnection from) {
    String text = request.text("decision");
    Decision decision =
        switch (text) {
          case "COMMIT" -> Decision.COMMIT;
          case "ROLLBACK" -> Decision.ROLLBACK;
          case "UNKNOWN" -> Decision.UNKNOWN;
          default ->
              throw invalidField(
                  "decision", "is '" + text + "'; it must be COMMIT, ROLLBACK or UNKNOWN");
        };
    String messages = request.textOr("messages", "");
    if (decision == Decision.COMMIT && messages.isEmpty()) {
      throw invalidField(
          "messages",
          "is missing; a commit must list its messages, for example 0-2,5, or specify '"
              + ALL
              + "'");
    }
    String transactionId = request.text("transactionId");
    JointServices.EndRequest end =
        new JointServices.EndRequest(
            transactionId,
            request.text("producerGroup"),
            from.decider(),
            decision,
            messages.isEmpty() || messages.equals(ALL)
                ? Optional.empty()
                : Optional.of(parseSequenceNumbers(messages)),
            request.flag("fromTransactionCheck", false));
    return (request.flag("deferrable", false)
            ? multiMessage().endDeferrable(end)
            : multiMessage().end(end))
        .thenApply(ended -> toResponse("transaction " + transactionId, ended));
  }

  /** Parses a comma-separated list of sequence numbers and ranges. */
  private static SortedSet<Integer> parseSequenceNumbers(String text) {
    SortedSet<Integer> numbers = new TreeSet<>();
    if (text.equals("none")) {
      return numbers;
    }
    int count = 0;
    for (String part : text.split(",", -1)) {
      int dash = part.indexOf('-');
      int from = number(text, dash < 0 ? part : part.substring(0, dash));
      int to = dash < 0 ? from : number(text, part.substring(dash + 1));
      if (from > to) {
        throw malformed(text);
      }
      count += 1 + to - from;
      if (count > JointServices.MAX_MESSAGES) {
        throw invalidField(
            "messages",
            ("lists more than %s messages, the maximum for a transaction; list each message"
                    + " once")
                .formatted(JointServices.MAX_MESSAGES));
      }
      for (int number = from; number <= to; number++) {
        numbers.add(number);
      }
    }
    return numbers;
  }

  private static int number(String text, String digits) {
    if (!SEQUENCE_NUMBER.matcher(digits).matches()
        || Integer.parseInt(digits) > MAX_SEQUENCE_NUMBER) {
      throw malformed(text);
    }
    return Integer.parseInt(digits);
  }

  private static ProtocolException malformed(String text) {
    String shown =
        text.length() > MAX_QUOTED_LENGTH ? text.substring(0, MAX_QUOTED_LENGTH) + "..." : text;
    return invalidField("messages", "is '" + shown + "'; write numbers and ranges as in 0-2,5");
  }

  private static ProtocolException invalidField(String name, String reason) {
    return new ProtocolException(
        Fault.BAD_FIELD,
        "request %s refused: the header field '%s' %s"
            .formatted(RequestCodes.DECIDE_TRANSACTION, name, reason));
  }

  private static RemotingResponse toResponse(String transaction, Ended ended) {
    return switch (ended) {
      case Ended.Decided it ->
          RemotingResponse.json(
              Map.of("decision", it.decision().name(), "repeated", Boolean.toString(it.repeated())),
              object(
                  "messages", it.messages().stream().map(MultiMessageTxHandler::placed).toList()));
      case Ended.StillOpen _ ->
          RemotingResponse.success(Map.of("decision", Decision.UNKNOWN.name()));
      case Ended.Conflict it ->
          new RemotingResponse(
              ResponseCodes.TRANSACTION_CONFLICT,
              "the %s was already decided as %s; a decision is final, nothing was changed"
                  .formatted(transaction, it.recorded()),
              Map.of("decision", it.recorded().name()));
      case Ended.OtherMessages it -> {
        String committed = it.committed().isEmpty() ? "none" : numbers(it.committed());
        yield new RemotingResponse(
            ResponseCodes.TRANSACTION_CONFLICT,
            "the %s was already committed with the messages %s".formatted(transaction, committed)
                + ", and this commit lists different ones; a decision is final, nothing was"
                + " changed. A retry must list the same messages: check whether another"
                + " producer uses this key",
            Map.of("decision", Decision.COMMIT.name(), "messages", committed));
      }
      case Ended.Incomplete it -> {
        String missing = numbers(it.missing());
        yield new RemotingResponse(
            ResponseCodes.TRANSACTION_INCOMPLETE,
            "the %s lacks messages %s; nothing was changed. Add them and commit again, or roll back"
                .formatted(transaction, missing),
            Map.of("missing", missing));
      }
    };
  }

  private static String numbers(List<Integer> messages) {
    return messages.stream().map(String::valueOf).collect(Collectors.joining(","));
  }

  /**
   * Returns the state of a transaction, or the broker's capabilities if the request has no
   * transaction id.
   */
  private CompletionStage<RemotingResponse> view(RequestFields request) {
    String transactionId = request.textOr("transactionId", "");
    String group = request.text("producerGroup");
    if (transactionId.isEmpty()) {
      return CompletableFuture.completedFuture(RemotingResponse.success(CAPABILITIES));
    }
    return multiMessage()
        .view(transactionId, group)
        .thenApply(view -> {
          Object messages = view.messages().stream().map(MultiMessageTxHandler::held).toList();
          return RemotingResponse.json(
              Map.of("state", view.state()), object("state", view.state(), "messages", messages));
        });
  }

  private static Object placed(JointServices.Placed it) {
    return object(
        "sequence", it.sequence(), "queueOffset", it.queueOffset(), "visibleAt", it.visibleAtMs());
  }

  private static Object held(JointServices.Held it) {
    return object(
        "sequence", it.sequence(),
        "topic", it.topic(),
        "queueId", it.queue(),
        "deliverAt", it.deliverAtMs());
  }
}
