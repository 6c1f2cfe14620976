package io.escrowmq.server.rest;

import io.escrowmq.server.rest.ClusterForwarding.Answer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Questions and decisions about transactions and sagas that name no broker, where a cluster has
 * several: whoever decides knows a key or a handle, not the broker that holds the message.
 *
 * @param brokers all of them, in an order that stays
 * @param door the way to each
 */
record TransactionsEverywhere(List<String> brokers, Door door) {

  private static final String ROOT = "/api/v1/transactions";
  private static final String SAGAS = "/api/v1/sagas";
  private static final String DECISIONS = ROOT + "/decisions";
  private static final Pattern LIST = Pattern.compile(ROOT + "(/conflicts|/proposals)?|" + SAGAS);
  private static final Pattern ONE =
      Pattern.compile(
          ROOT
              + "/[0-9a-fA-F]{32}(/decision|/rearm|/withdraw)?|"
              + SAGAS
              + "/[0-9a-f]{32}(/[a-z-]+)?");

  /** Between a broker's name and its cursor; names of brokers do not have it. */
  private static final char IN_CURSOR = '~';

  private static final String COMPLETE = "complete";
  private static final String NEXT = "nextCursor";
  private static final String HANDLES = "handles";
  private static final String LEFT = "left";
  private static final String REFUSED = "refused";
  private static final List<String> LISTED =
      List.of("transactions", "events", "proposals", "sagas");
  private static final List<String> COUNTED = List.of("count", "repeated", "proposed");
  private static final JsonMapper JSON = new JsonMapper();

  /** Hands the current request to a broker. */
  interface Door {
    /** With a cursor instead of that of the request; empty for none. */
    Answer ask(String broker, String cursor, byte[] body) throws IOException;
  }

  /** Whether the request can be answered so. */
  static boolean covers(String method, String path) {
    return (method.equals("GET") && LIST.matcher(path).matches())
        || ONE.matcher(path).matches()
        || path.equals(DECISIONS);
  }

  Answer answer(String path, @Nullable String cursor, byte[] body) throws IOException {
    if (ONE.matcher(path).matches()) {
      return one(body);
    }
    if (path.equals(DECISIONS)) {
      ObjectNode wish = JSON.readTree(body) instanceof ObjectNode object ? object : null;
      if (wish == null) {
        return door.ask(brokers.getFirst(), "", body); // which says what is wrong with it
      }
      return wish.path("preview").asBoolean(false) && wish.hasNonNull("all")
          ? preview(wish)
          : decide(wish);
    }
    return walk(Optional.ofNullable(cursor), at -> door.ask(at.broker(), at.cursor(), body));
  }

  /** Where a list is: what one broker has comes before what the next one has. */
  private record Place(String broker, String cursor) {}

  private interface Page {
    Answer at(Place place) throws IOException;
  }

  private Answer walk(Optional<String> cursor, Page page) throws IOException {
    String text = cursor.filter(it -> !it.isBlank()).orElse(brokers.getFirst() + IN_CURSOR);
    int end = text.indexOf(IN_CURSOR);
    String broker = text.substring(0, Math.max(0, end));
    int number = brokers.indexOf(broker);
    if (number < 0) {
      return Answer.of(
          ApiException.invalid("'cursor' is not one that this API gave", "Begin anew without it."));
    }
    Answer answer = page.at(new Place(broker, text.substring(end + 1)));
    if (!answer.ok()) {
      return answer;
    }
    ObjectNode found = (ObjectNode) JSON.readTree(answer.body());
    for (String list : LISTED) {
      found.path(list).forEach(it -> ((ObjectNode) it).put("broker", broker));
    }
    if (found.hasNonNull(NEXT)) {
      found.put(NEXT, broker + IN_CURSOR + found.path(NEXT).asString());
    } else if (number + 1 < brokers.size()) {
      found.put(COMPLETE, false).put(NEXT, brokers.get(number + 1) + IN_CURSOR);
    }
    return answer.with(found.toString());
  }

  /** A broker that does not know the transaction changes nothing. */
  private Answer one(byte[] body) throws IOException {
    @Nullable Answer silent = null;
    @Nullable Answer unknown = null;
    for (String broker : brokers) {
      Answer answer = door.ask(broker, "", body);
      if (answer.status() == HttpStatus.NOT_FOUND.value()) {
        unknown = answer;
      } else if (answer.status() >= HttpStatus.INTERNAL_SERVER_ERROR.value()) {
        silent = answer; // perhaps it is there
      } else {
        return answer;
      }
    }
    return Objects.requireNonNull(silent == null ? unknown : silent);
  }

  private Answer preview(ObjectNode wish) throws IOException {
    return walk(
        Optional.ofNullable(wish.path("cursor").asString(null)),
        at -> {
          ObjectNode here = wish.deepCopy();
          if (at.cursor().isEmpty()) {
            here.remove("cursor");
          } else {
            here.put("cursor", at.cursor());
          }
          return door.ask(at.broker(), "", bytes(here));
        });
  }

  /** Each broker decides what it has; what one does not know is the next one's. */
  private Answer decide(ObjectNode wish) throws IOException {
    List<String> handles = new ArrayList<>();
    wish.path(HANDLES).forEach(it -> handles.add(it.asString("")));
    @Nullable Answer last = null;
    ObjectNode sum = JSON.createObjectNode();
    for (String broker : brokers) {
      if (last != null && (handles.isEmpty() || sum.has(LEFT))) {
        break;
      }
      ObjectNode here = wish.deepCopy();
      if (wish.has(HANDLES)) {
        fill(here.putArray(HANDLES), handles);
      }
      last = door.ask(broker, "", bytes(here));
      if (!last.ok()) {
        return last;
      }
      add(sum, JSON.readTree(last.body()), handles);
    }
    return Objects.requireNonNull(last).with(ended(sum, handles).toString());
  }

  /** Adds what a broker did, and leaves the handles that it does not know. */
  private static void add(ObjectNode sum, JsonNode part, List<String> handles) {
    boolean applied = part.path("applied").asBoolean();
    sum.put("applied", applied);
    for (String figure : COUNTED) {
      if (part.hasNonNull(figure)) {
        sum.put(figure, sum.path(figure).asLong(0) + part.path(figure).asLong());
      }
    }
    part.path("kinds").forEach(it -> sum.withArray("kinds").add(it));
    if (!applied) {
      part.path(HANDLES)
          .forEach(it -> {
            sum.withArray(HANDLES).add(it);
            handles.remove(it.asString());
          });
      return;
    }
    List<String> unknown = new ArrayList<>();
    for (JsonNode it : part.path(REFUSED)) {
      if (it.path("code").asString().equals("TRANSACTION_NOT_FOUND")) {
        unknown.add(it.path("handle").asString());
      } else {
        sum.withArray(REFUSED).add(it);
      }
    }
    if (part.hasNonNull(LEFT)) {
      part.path(LEFT).forEach(it -> sum.withArray(LEFT).add(it));
    }
    handles.retainAll(unknown);
  }

  private static ObjectNode ended(ObjectNode sum, List<String> unknown) {
    if (!sum.path("applied").asBoolean()) {
      sum.withArray("kinds");
      sum.withArray(HANDLES);
      return sum.put(COMPLETE, true);
    }
    ArrayNode refused = sum.withArray(REFUSED);
    if (sum.has(LEFT)) {
      fill(sum.withArray(LEFT), unknown); // other brokers were not asked
    } else {
      for (String handle : unknown) {
        refused
            .addObject()
            .put("handle", handle)
            .put("code", "TRANSACTION_NOT_FOUND")
            .put("detail", "There is no transaction " + handle);
      }
    }
    return sum.put(COMPLETE, !sum.has(LEFT));
  }

  private static void fill(ArrayNode array, List<String> texts) {
    texts.forEach(array::add);
  }

  private static byte[] bytes(ObjectNode node) {
    return node.toString().getBytes(StandardCharsets.UTF_8);
  }
}
