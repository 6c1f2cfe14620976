package io.escrowmq.server.rest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.server.rest.ClusterForwarding.Answer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import org.junit.jupiter.api.Test;
import org.springframework.http.HttpStatus;

/** What brokers that are silent or refuse mean for the others. */
final class StreamsEverywhereTest {
  private static final Answer SILENT =
      Answer.of(
          new ApiException(
              HttpStatus.SERVICE_UNAVAILABLE, "NOT_SERVING", "nobody serves it", "Wait."));
  private static final Answer UNKNOWN =
      Answer.of(ApiException.notFound(StreamsEverywhere.NOT_FOUND, "no such", ""));
  private static final Answer RUNS =
      Answer.of(ApiException.conflict("STREAM_RUNS", "it runs", "Stop it."));

  /** The brokers that were asked to change something, in order. */
  private final List<String> changed = new ArrayList<>();

  /** {@code brokers} answer by their name, and by whether it is a preview. */
  private Answer post(String what, String wish, BiFunction<String, Boolean, Answer> brokers)
      throws IOException {
    return new StreamsEverywhere(
            List.of("a", "b", "c"),
            (broker, body) -> {
              boolean preview = new String(body, UTF_8).contains("\"preview\":true");
              if (!preview) {
                changed.add(broker);
              }
              return brokers.apply(broker, preview);
            })
        .answer("POST", StreamsEverywhere.ROOT + "/app/" + what, wish.getBytes(UTF_8));
  }

  private static Answer get(String path, Answer first, Answer second) throws IOException {
    return new StreamsEverywhere(
            List.of("a", "b"), (broker, _) -> broker.equals("a") ? first : second)
        .answer("GET", StreamsEverywhere.ROOT + path, new byte[0]);
  }

  private static Answer ok(String json) {
    return new Answer(200, "application/json", json.replace('\'', '"'));
  }

  private static Answer forgets(String broker) {
    return ok("{'applied':false,'stateRows':2,'stateBytes':30,'brokers':['" + broker + "']}");
  }

  private static Answer frees(String broker) {
    return ok("{'applied':false,'tasks':[{'name':'in@0','broker':'" + broker + "'}],'silent':[]}");
  }

  @Test
  void nothingIsResetIfTheLastBrokerIsSilentOrHasAnInstance() throws IOException {
    Answer silent =
        post("reset", "{}", (broker, _) -> broker.equals("c") ? SILENT : forgets(broker));
    assertThat(silent.status()).isEqualTo(503);
    assertThat(silent.text("detail")).contains("Nothing was reset", "broker c");
    assertThat(post("reset", "{}", (broker, _) -> broker.equals("c") ? RUNS : forgets(broker)))
        .isEqualTo(RUNS);
    assertThat(changed).isEmpty();
  }

  @Test
  void aServerWithoutTheRouteIsNotTakenForOneWithoutTheApplication() throws IOException {
    Answer noRoute = Answer.of(ApiException.notFound("INVALID_REQUEST", "no such route", ""));
    assertThat(
            post("reset", "{}", (broker, _) -> broker.equals("b") ? noRoute : forgets(broker))
                .status())
        .isEqualTo(503);
    assertThat(changed).isEmpty();
  }

  @Test
  void aResetAddsUpWhatTheBrokersHadThatKnowIt() throws IOException {
    Answer answer =
        post("reset", "{}", (broker, _) -> broker.equals("a") ? UNKNOWN : forgets(broker));
    assertThat(answer)
        .isEqualTo(ok("{'applied':true,'stateRows':4,'stateBytes':60,'brokers':['b','c']}"));
    assertThat(changed).containsExactly("b", "c");
  }

  @Test
  void aResetThatBreaksOffSaysHowFarItGot() throws IOException {
    Answer answer =
        post(
            "reset",
            "{}",
            (broker, preview) -> !preview && broker.equals("b") ? SILENT : forgets(broker));
    assertThat(answer.text("detail")).contains("at broker b, after a");
    assertThat(answer.text("hint")).contains("repeat the reset");
    assertThat(changed).containsExactly("a", "b");
  }

  @Test
  void aPreviewInQuotationMarksResetsNothing() throws IOException {
    assertThat(post("reset", "{\"preview\":\"yes\"}", (broker, _) -> forgets(broker)).status())
        .isEqualTo(400);
    assertThat(changed).isEmpty();
  }

  @Test
  void aSilentBrokerMayHaveTheTaskThatIsToBeSkippedButHindersNoRetry() throws IOException {
    BiFunction<String, Boolean, Answer> brokers =
        (broker, _) -> broker.equals("a") ? frees(broker) : broker.equals("b") ? SILENT : UNKNOWN;
    assertThat(post("resume", "{\"task\":\"in@0\",\"skip\":true}", brokers).text("code"))
        .isEqualTo("BROKER_NEEDED");
    assertThat(changed).isEmpty();
    assertThat(post("resume", "{\"task\":\"in@0\"}", brokers))
        .isEqualTo(
            ok(
                "{'applied':true,'tasks':[{'name':'in@0','broker':'a'}],'silent':[{'broker':'b','detail':'nobody serves it'}]}"));
  }

  @Test
  void anApplicationIsUnknownOnlyIfAllBrokersSaySo() throws IOException {
    assertThat(get("/app", UNKNOWN, UNKNOWN)).isEqualTo(UNKNOWN);
    assertThat(get("/app", UNKNOWN, SILENT)).isEqualTo(SILENT);
  }

  @Test
  void aListSaysWhatItLacksAndTakesNoSilentBrokerForAResetOne() throws IOException {
    Answer part =
        ok(
            """
            {'applications':[{'name':'app','state':'RUNNING','instances':['i'],'parkedTasks':0,'lag':0,'retentionUsedPercent':0,
             'events':5,'late':0,'failed':0,'stateRows':1,'stateBytes':9,'brokers':['a'],'homes':['a','b']}],
             'silent':[],'leftOut':'denied'}\
            """);
    assertThat(get("", part, SILENT).body())
        .contains("RUNNING", "nobody serves it", "\"leftOut\":\"denied\"");
    assertThat(get("", part, ok("{'applications':[],'silent':[]}")).body()).contains("HALF_RESET");
  }
}
