package io.escrowmq.server.rest;

import io.escrowmq.server.rest.ClusterForwarding.Answer;
import io.escrowmq.server.rest.StreamController.Applications;
import io.escrowmq.server.rest.StreamController.Forgotten;
import io.escrowmq.server.rest.StreamController.Freed;
import io.escrowmq.server.rest.StreamController.Resumed;
import io.escrowmq.server.streams.SilentBroker;
import io.escrowmq.server.streams.StreamDetails;
import io.escrowmq.server.streams.StreamSummary;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Questions and changes about stream applications that name no broker, where a cluster has several:
 * each broker has a part of an application, and knows no other.
 *
 * @param brokers all of them, in an order that stays
 * @param door the way to each
 */
record StreamsEverywhere(List<String> brokers, Door door) {

  static final String ROOT = "/api/v1/streams";
  static final String NOT_FOUND = "STREAM_NOT_FOUND";
  static final String TASK_NOT_FOUND = "TASK_NOT_FOUND";

  private static final String CODE = "code";
  private static final String DETAIL = "detail";
  private static final String PREVIEW = "preview";
  private static final String SKIP = "skip";
  private static final Pattern COVERED =
      Pattern.compile("GET " + ROOT + "(/[^/]+)?|POST " + ROOT + "/[^/]+/(resume|reset)");
  private static final JsonMapper JSON = new JsonMapper();

  /** Hands the current request to a broker. */
  interface Door {
    Answer ask(String broker, byte[] body) throws IOException;
  }

  /** Whether the request can be answered so. */
  static boolean covers(String method, String path) {
    return COVERED.matcher(method + " " + path).matches();
  }

  Answer answer(String method, String path, byte[] body) throws IOException {
    if (!method.equals("POST")) {
      Round round = ask(body);
      return round.failure().orElseGet(() -> path.equals(ROOT) ? list(round) : show(round));
    }
    Optional<ObjectNode> wish = wish(body);
    if (wish.isEmpty()) {
      return door.ask(brokers.getFirst(), body); // which says what is wrong with it
    }
    // A broker might read a text or a number otherwise than it is read here.
    for (String flag : List.of(PREVIEW, SKIP)) {
      if (wish.get().hasNonNull(flag) && !wish.get().path(flag).isBoolean()) {
        return Answer.of(
            ApiException.invalid(
                "'" + flag + "' is true or false", "Write it without quotation marks."));
      }
    }
    Round preview = ask(JSON.writeValueAsBytes(wish.get().deepCopy().put(PREVIEW, true)));
    if (preview.failure().isPresent()) {
      return preview.failure().get();
    }
    boolean applied = !wish.get().path(PREVIEW).asBoolean(false);
    if (path.endsWith("/reset")) {
      return reset(preview, applied, body);
    }
    return resume(preview, wish.get(), applied, body);
  }

  private static Optional<ObjectNode> wish(byte[] body) {
    try {
      return JSON.readTree(body) instanceof ObjectNode object
          ? Optional.of(object)
          : Optional.empty();
    } catch (JacksonException e) {
      return Optional.empty();
    }
  }

  private Round ask(byte[] body) throws IOException {
    Map<String, Answer> answers = new LinkedHashMap<>();
    for (String broker : brokers) {
      answers.put(broker, door.ask(broker, body));
    }
    return new Round(answers);
  }

  /** What each broker has answered to the same request. */
  private record Round(Map<String, Answer> answers) {

    private static boolean lacksIt(Answer answer) {
      return !answer.ok() && List.of(NOT_FOUND, TASK_NOT_FOUND).contains(answer.text(CODE));
    }

    /** A server of an earlier release does not know the route, and so says nothing either. */
    private static boolean isSilent(Answer answer) {
      return answer.status() >= HttpStatus.INTERNAL_SERVER_ERROR.value()
          || (answer.status() == HttpStatus.NOT_FOUND.value() && !lacksIt(answer));
    }

    /** A refusal of any broker, or why none has anything to say. */
    Optional<Answer> failure() {
      List<Answer> failed = answers.values().stream().filter(it -> !it.ok()).toList();
      Optional<Answer> refusal =
          failed.stream().filter(it -> !lacksIt(it) && !isSilent(it)).findFirst();
      if (refusal.isPresent() || failed.size() < answers.size()) {
        return refusal;
      }
      return failed.stream()
          .filter(Round::isSilent) // perhaps it is there
          .findFirst()
          .or(() -> failed.stream().filter(it -> it.text(CODE).equals(TASK_NOT_FOUND)).findFirst())
          .or(() -> failed.stream().findFirst());
    }

    <T> List<T> parts(Class<T> type) {
      return answers.values().stream()
          .filter(Answer::ok)
          .map(it -> JSON.readValue(it.body(), type))
          .toList();
    }

    List<String> answered() {
      return answers.entrySet().stream()
          .filter(it -> !isSilent(it.getValue()))
          .map(Map.Entry::getKey)
          .toList();
    }

    List<SilentBroker> silent() {
      return answers.entrySet().stream()
          .filter(it -> isSilent(it.getValue()))
          .map(it -> new SilentBroker(it.getKey(), it.getValue().text(DETAIL)))
          .toList();
    }

    /** The answer of all; it still says if one has left something out. */
    Answer together(Record sum) {
      ObjectNode json = JSON.valueToTree(sum);
      answers.values().stream()
          .filter(Answer::ok)
          .flatMap(it -> JSON.readTree(it.body()).path(LeftOut.MEMBER).stringValueOpt().stream())
          .findFirst()
          .ifPresent(reason -> json.put(LeftOut.MEMBER, reason));
      return new Answer(HttpStatus.OK.value(), MediaType.APPLICATION_JSON_VALUE, json.toString());
    }
  }

  private static Answer list(Round round) {
    Map<String, List<StreamSummary>> parts =
        round.parts(Applications.class).stream()
            .flatMap(it -> it.applications().stream())
            .collect(Collectors.groupingBy(StreamSummary::name, TreeMap::new, Collectors.toList()));
    List<String> answered = round.answered();
    return round.together(
        new Applications(
            parts.values().stream().map(it -> StreamSummary.of(it, answered)).toList(),
            round.silent()));
  }

  private static Answer show(Round round) {
    return round.together(
        StreamDetails.of(round.parts(StreamDetails.class), round.answered(), round.silent()));
  }

  private Answer resume(Round preview, ObjectNode wish, boolean applied, byte[] body)
      throws IOException {
    String task = wish.path("task").asString("");
    // Each broker has a task of this name, and its events are other ones.
    if (wish.path(SKIP).asBoolean(false) && task.indexOf('@') > 0) {
      List<String> meant = new ArrayList<>(freed(preview).stream().map(Freed::broker).toList());
      preview.silent().forEach(it -> meant.add(it.broker()));
      if (meant.size() > 1) {
        return Answer.of(
            ApiException.conflict(
                "BROKER_NEEDED",
                "Nothing was skipped: a task %s is parked, or may be, on each of %s"
                    .formatted(task, String.join(", ", meant)),
                "Name one with ?broker= (command line: --broker)."));
      }
    }
    Round done = applied ? ask(body) : preview;
    return done.failure()
        .orElseGet(() -> done.together(new Resumed(applied, freed(done), done.silent())));
  }

  private static List<Freed> freed(Round round) {
    return round.parts(Resumed.class).stream().flatMap(it -> it.tasks().stream()).toList();
  }

  /** No broker has an instance, says the preview; and from the first reset on, none can start. */
  private Answer reset(Round preview, boolean applied, byte[] body) throws IOException {
    if (!preview.silent().isEmpty()) {
      SilentBroker silent = preview.silent().getFirst();
      return Answer.of(
          new ApiException(
              HttpStatus.SERVICE_UNAVAILABLE,
              "NOT_SERVING",
              "Nothing was reset, because broker "
                  + silent.broker()
                  + " does not answer: "
                  + silent.detail(),
              "Repeat it when all brokers are served; './mq cluster status' tells who serves what."));
    }
    List<Forgotten> parts = preview.parts(Forgotten.class);
    List<String> having = parts.stream().flatMap(it -> it.brokers().stream()).toList();
    for (int done = 0; applied && done < having.size(); done++) {
      Answer answer = door.ask(having.get(done), body);
      if (!answer.ok() && !Round.lacksIt(answer)) {
        return brokenOff(answer, having.get(done), having.subList(0, done));
      }
    }
    return preview.together(
        new Forgotten(
            applied,
            parts.stream().mapToLong(Forgotten::stateRows).sum(),
            parts.stream().mapToLong(Forgotten::stateBytes).sum(),
            having));
  }

  private static Answer brokenOff(Answer answer, String broker, List<String> done) {
    return Answer.of(
        new ApiException(
            HttpStatus.valueOf(answer.status()),
            answer.text(CODE),
            "The reset broke off at broker %s%s: %s"
                .formatted(
                    broker,
                    done.isEmpty() ? "" : ", after " + String.join(", ", done),
                    answer.text(DETAIL)),
            answer.text("hint") + " Then repeat the reset: half an application cannot start."));
  }
}
