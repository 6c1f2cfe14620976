package io.escrowmq.protocol.remoting.request;

import io.escrowmq.json.reader.JsonObject;
import io.escrowmq.protocol.remoting.request.RemotingRequest.QueueLocks;
import io.escrowmq.protocol.remoting.request.RemotingRequest.QueueRef;
import io.escrowmq.protocol.remoting.request.RemotingRequest.Send;
import io.escrowmq.protocol.remoting.wire.FrameLimits;
import io.escrowmq.protocol.remoting.wire.LenientJsonParser;
import io.escrowmq.protocol.remoting.wire.ProtocolException;
import io.escrowmq.protocol.remoting.wire.ProtocolException.Fault;
import io.escrowmq.protocol.remoting.wire.RemotingCommand;
import io.escrowmq.protocol.remoting.wire.RequestCodes;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Parses a header and a body into a typed request. Stateless and thread-safe. */
public final class RequestParser {

  private final FrameLimits limits;

  /** Creates a parser that rejects JSON bodies above the size limit. */
  public RequestParser(FrameLimits limits) {
    this.limits = limits;
  }

  /**
   * Returns the typed request. If the handler reads the request's fields itself, the result only
   * wraps them; see {@code RemotingRequest.Unparsed}.
   *
   * @throws ProtocolException if a field or the body is missing or malformed
   */
  public RemotingRequest parse(RemotingCommand command, ByteBuffer body) {
    RequestFields fields = new RequestFields(command, LenientJsonParser.NONE);
    return switch (command.code()) {
      case RequestCodes.SEND_MESSAGE,
          RequestCodes.SEND_MESSAGE_V2,
          RequestCodes.SEND_BATCH_MESSAGE,
          RequestCodes.SEND_RECORD_BATCHES,
          RequestCodes.SEND_REPLY_MESSAGE,
          RequestCodes.SEND_REPLY_MESSAGE_V2 ->
          send(command.code(), fields, body);
      case RequestCodes.PULL_MESSAGE, RequestCodes.LITE_PULL_MESSAGE ->
          new RemotingRequest.Pull(fields.withoutLiteTopic());
      case RequestCodes.UPDATE_AND_CREATE_TOPIC -> createTopic(fields);
      case RequestCodes.GET_ROUTEINFO_BY_TOPIC ->
          new RemotingRequest.Route(fields.text("topic"), fields.wantsQuotedKeys());
      case RequestCodes.HEART_BEAT -> HeartbeatBodyParser.parse(jsonObject(body, "the heartbeat"));
      case RequestCodes.UNREGISTER_CLIENT ->
          new RemotingRequest.Unregister(
              fields.text("clientID"),
              fields.textOrNull("producerGroup"),
              fields.textOrNull("consumerGroup"));
      case RequestCodes.CHECK_CLIENT_CONFIG -> checkSubscription(body);
      case RequestCodes.GET_CONSUMER_LIST_BY_GROUP ->
          new RemotingRequest.ConsumerList(fields.text("consumerGroup"));
      case RequestCodes.LOCK_BATCH_MQ -> new RemotingRequest.LockQueues(locks(body));
      case RequestCodes.UNLOCK_BATCH_MQ -> new RemotingRequest.UnlockQueues(locks(body));
      default -> classify(command, fields, body);
    };
  }

  private RemotingRequest classify(RemotingCommand command, RequestFields fields, ByteBuffer body) {
    return switch (command.code()) {
      case RequestCodes.END_TRANSACTION,
          RequestCodes.RECALL_MESSAGE,
          RequestCodes.CONSUMER_SEND_MSG_BACK ->
          new RemotingRequest.FollowUp(fields);
      case RequestCodes.QUERY_CONSUMER_OFFSET,
          RequestCodes.UPDATE_CONSUMER_OFFSET,
          RequestCodes.SEARCH_OFFSET_BY_TIMESTAMP,
          RequestCodes.GET_MAX_OFFSET,
          RequestCodes.GET_MIN_OFFSET,
          RequestCodes.GET_EARLIEST_MSG_STORETIME,
          RequestCodes.GET_DELIVERY_HORIZON,
          RequestCodes.EXCHANGE_CHECKPOINT,
          RequestCodes.GET_STORE_IDENTITY,
          RequestCodes.VIEW_MESSAGE_BY_ID,
          RequestCodes.QUERY_MESSAGE ->
          new RemotingRequest.LookUp(fields.withoutLiteTopic());
      case RequestCodes.OPEN_TRANSACTION,
          RequestCodes.ADD_TO_TRANSACTION,
          RequestCodes.DECIDE_TRANSACTION,
          RequestCodes.LIST_UNDECIDED_TRANSACTIONS,
          RequestCodes.VIEW_TRANSACTION ->
          new RemotingRequest.MultiMessage(fields, body);
      case RequestCodes.LINK_SHARDS -> new RemotingRequest.Link(command.code(), "", body);
      case RequestCodes.LINK_DESCRIBE,
          RequestCodes.LINK_OPEN,
          RequestCodes.LINK_READ,
          RequestCodes.LINK_STORE,
          RequestCodes.LINK_POSITIONS,
          RequestCodes.LINK_FIND,
          RequestCodes.LINK_REPORT ->
          new RemotingRequest.Link(command.code(), fields.text("site"), body);
      case RequestCodes.REQUEST_PERMITS -> new RemotingRequest.Permits(fields);
      case RequestCodes.REPORT_PROGRESS -> new RemotingRequest.Progress(fields, body);
      case RequestCodes.VIEW_SAGA, RequestCodes.CANCEL_SAGA -> new RemotingRequest.Saga(fields);
      case RequestCodes.OUTBOX_CLAIM,
          RequestCodes.OUTBOX_APPEND,
          RequestCodes.OUTBOX_REPORT,
          RequestCodes.OUTBOX_RECONCILE,
          RequestCodes.OUTBOX_PROBE,
          RequestCodes.OUTBOX_WAKE,
          RequestCodes.OUTBOX_AWAIT_WAKE ->
          new RemotingRequest.Outbox(fields, body);
      case RequestCodes.TAKE_TASKS,
          RequestCodes.COMMIT_TASKS,
          RequestCodes.READ_STATE,
          RequestCodes.READ_EVENTS,
          RequestCodes.OPEN_STREAMS ->
          new RemotingRequest.Streaming(command.code(), body);
      default -> classifyWithJsonBody(command, body);
    };
  }

  private RemotingRequest classifyWithJsonBody(RemotingCommand command, ByteBuffer body) {
    return switch (command.code()) {
      case RequestCodes.POP_MESSAGE,
          RequestCodes.PEEK_MESSAGE,
          RequestCodes.NOTIFICATION,
          RequestCodes.ACK_MESSAGE,
          RequestCodes.BATCH_ACK_MESSAGE,
          RequestCodes.CHANGE_MESSAGE_INVISIBLETIME,
          RequestCodes.POLLING_INFO,
          RequestCodes.QUERY_ASSIGNMENT,
          RequestCodes.SET_MESSAGE_REQUEST_MODE,
          RequestCodes.GET_ALL_MESSAGE_REQUEST_MODE ->
          new RemotingRequest.Pop(
              new RequestFields(command, json(command.code(), body)).withoutLiteTopic());
      default -> new RemotingRequest.Admin(new RequestFields(command, json(command.code(), body)));
    };
  }

  /**
   * Parses the JSON body of the request types that have one. The handler cannot parse the body
   * itself, because the frame is released before the handler runs.
   */
  private JsonObject json(int code, ByteBuffer body) {
    return switch (code) {
      case RequestCodes.BATCH_ACK_MESSAGE,
          RequestCodes.QUERY_ASSIGNMENT,
          RequestCodes.SET_MESSAGE_REQUEST_MODE,
          RequestCodes.UPDATE_AND_CREATE_TOPIC_LIST,
          RequestCodes.UPDATE_AND_CREATE_SUBSCRIPTIONGROUP,
          RequestCodes.UPDATE_AND_CREATE_SUBSCRIPTIONGROUP_LIST,
          RequestCodes.DELETE_TOPIC_IN_BROKER_LIST,
          RequestCodes.DELETE_SUBSCRIPTION_GROUP_LIST,
          RequestCodes.AUTH_CREATE_USER,
          RequestCodes.AUTH_UPDATE_USER,
          RequestCodes.AUTH_CREATE_ACL,
          RequestCodes.AUTH_UPDATE_ACL ->
          jsonObject(body, "the body of request " + code);
      default -> LenientJsonParser.NONE;
    };
  }

  /** Parses a body as a JSON object; {@code what} names the body in error messages. */
  private JsonObject jsonObject(ByteBuffer body, String what) {
    if (body.remaining() > limits.maxJsonBodyBytes()) {
      throw new ProtocolException(
          Fault.BAD_BODY,
          "%s has %s bytes, more than the %s allowed"
              .formatted(what, body.remaining(), limits.maxJsonBodyBytes()));
    }
    byte[] utf8 = new byte[body.remaining()];
    body.duplicate().get(utf8);
    return LenientJsonParser.object(utf8, what);
  }

  /** Parses a send request, using the field names of the given request code. */
  public static Send send(int code, RequestFields fields, ByteBuffer body) {
    boolean full =
        code == RequestCodes.SEND_MESSAGE
            || code == RequestCodes.SEND_REPLY_MESSAGE
            || code == RequestCodes.SEND_RECORD_BATCHES;
    Send.Kind kind =
        switch (code) {
          case RequestCodes.SEND_REPLY_MESSAGE, RequestCodes.SEND_REPLY_MESSAGE_V2 ->
              Send.Kind.REPLY;
          case RequestCodes.SEND_BATCH_MESSAGE -> Send.Kind.BATCH;
          case RequestCodes.SEND_RECORD_BATCHES -> Send.Kind.RECORD_BATCHES;
          default ->
              fields.flag(fieldName(full, "batch", "m"), false)
                  ? Send.Kind.BATCH
                  : Send.Kind.SINGLE;
        };
    return new Send(
        kind,
        fields.text(fieldName(full, "producerGroup", "a")),
        fields.text(fieldName(full, "topic", "b")),
        fields.textOr(fieldName(full, "defaultTopic", "c"), ""),
        fields.numberOr(fieldName(full, "defaultTopicQueueNums", "d"), 0),
        fields.number(fieldName(full, "queueId", "e")),
        fields.number(fieldName(full, "sysFlag", "f")),
        fields.longNumber(fieldName(full, "bornTimestamp", "g")),
        fields.numberOr(fieldName(full, "flag", "h"), 0),
        fields.textOr(fieldName(full, "properties", "i"), ""),
        fields.numberOr(fieldName(full, "reconsumeTimes", "j"), 0),
        fields.numberOr(fieldName(full, "maxReconsumeTimes", "l"), -1),
        parseAttempt(fields),
        full ? fields.numberOr("layout", 0) : 0,
        fields.oneWay(),
        body);
  }

  private static Send.Attempt parseAttempt(RequestFields fields) {
    return switch (fields.textOr("repeated", "")) {
      case "" -> Send.Attempt.UNSPECIFIED;
      case "false" -> Send.Attempt.FIRST;
      case "true" -> Send.Attempt.RETRY;
      default ->
          throw new ProtocolException(
              Fault.BAD_FIELD,
              "request %s refused: the header field 'repeated' must be true or false"
                  .formatted(fields.code()));
    };
  }

  /**
   * Returns the name of a header field. Requests 10, 324 and 30030 use full names; 310, 320 and 325
   * use single letters.
   */
  private static String fieldName(boolean full, String name, String letter) {
    return full ? name : letter;
  }

  private static RemotingRequest createTopic(RequestFields fields) {
    return new RemotingRequest.CreateTopic(
        fields.text("topic"),
        fields.number("readQueueNums"),
        fields.number("writeQueueNums"),
        fields.number("perm"),
        fields.flag("order", false),
        attributes(fields.textOr("attributes", "")));
  }

  private static Map<String, String> attributes(String text) {
    Map<String, String> changes = new LinkedHashMap<>();
    for (String part : text.split(",", -1)) {
      if (part.isBlank()) {
        continue;
      }
      int equals = part.indexOf('=');
      String name = (equals < 0 ? part : part.substring(0, equals)).strip();
      String value = equals < 0 ? "" : part.substring(equals + 1).strip();
      boolean signed = name.startsWith("+") || name.startsWith("-");
      if (!signed || changes.put(name, value) != null) {
        throw new ProtocolException(
            Fault.BAD_FIELD,
            "request 17 refused: the header field 'attributes' must list +name=value or -name,"
                + " each name once, separated by commas");
      }
    }
    return changes;
  }

  private RemotingRequest checkSubscription(ByteBuffer body) {
    String what = "the body of request 46";
    JsonObject root = jsonObject(body, what);
    JsonObject subscription = root.objectOrNull("subscriptionData");
    if (subscription == null) {
      throw new ProtocolException(
          Fault.BAD_BODY, what + ": the member 'subscriptionData' is missing");
    }
    return new RemotingRequest.CheckSubscription(
        root.textOr("clientId", ""),
        root.textOr("group", ""),
        HeartbeatBodyParser.subscription(subscription));
  }

  private QueueLocks locks(ByteBuffer body) {
    String what = "the body of the queue lock request";
    JsonObject root = jsonObject(body, what);
    List<QueueRef> queues =
        root.objects("mqSet").stream()
            .map(queue ->
                new QueueRef(
                    queue.text("topic"), queue.textOr("brokerName", ""), queue.intOr("queueId", 0)))
            .toList();
    return new QueueLocks(root.text("consumerGroup"), root.text("clientId"), queues);
  }
}
