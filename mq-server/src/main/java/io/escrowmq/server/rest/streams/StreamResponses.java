package io.escrowmq.server.rest.streams;

import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.BrokerResponse;
import io.escrowmq.server.rest.BrokerResponses;
import io.escrowmq.server.rest.MergeFunction;
import io.escrowmq.server.rest.ScatterGather;
import io.escrowmq.server.rest.streams.StreamController.Applications;
import io.escrowmq.server.rest.streams.StreamController.Reset;
import io.escrowmq.server.rest.streams.StreamController.ResetResult;
import io.escrowmq.server.rest.streams.StreamController.Resume;
import io.escrowmq.server.rest.streams.StreamController.Resumed;
import io.escrowmq.server.rest.streams.StreamController.ResumedTask;
import io.escrowmq.server.streams.SilentBroker;
import io.escrowmq.server.streams.StreamDetails;
import io.escrowmq.server.streams.StreamSummary;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.springframework.http.HttpStatus;

/**
 * The responses of all brokers to one request about stream applications. Each broker stores some of
 * an application's tasks with their state, and knows nothing about the others. The nested classes
 * are the routes' merge functions.
 */
record StreamResponses(Map<String, BrokerResponse> responses) {

  static final String NOT_FOUND = "STREAM_NOT_FOUND";
  static final String TASK_NOT_FOUND = "TASK_NOT_FOUND";

  private static StreamResponses gather(ScatterGather request) {
    return new StreamResponses(request.sendToAll(Map.of()));
  }

  private static boolean isNotFound(BrokerResponse response) {
    return !response.ok() && List.of(NOT_FOUND, TASK_NOT_FOUND).contains(response.text("code"));
  }

  /**
   * Whether the broker gave no usable response. This includes a server of an earlier release, which
   * does not know the route.
   */
  private static boolean isUnavailable(BrokerResponse response) {
    return response.status() >= HttpStatus.INTERNAL_SERVER_ERROR.value()
        || (response.status() == HttpStatus.NOT_FOUND.value() && !isNotFound(response));
  }

  /** Returns the rejection of any broker or, if no broker succeeded, the most relevant error. */
  Optional<BrokerResponse> failure() {
    List<BrokerResponse> failed = responses.values().stream().filter(it -> !it.ok()).toList();
    Optional<BrokerResponse> refusal =
        failed.stream().filter(it -> !isNotFound(it) && !isUnavailable(it)).findFirst();
    if (refusal.isPresent() || failed.size() < responses.size()) {
      return refusal;
    }
    return failed.stream()
        .filter(StreamResponses::isUnavailable) // that broker may have the application
        .findFirst()
        .or(() -> failed.stream().filter(it -> it.text("code").equals(TASK_NOT_FOUND)).findFirst())
        .or(() -> failed.stream().findFirst());
  }

  <T> List<T> parts(Class<T> type) {
    return responses.values().stream().filter(BrokerResponse::ok).map(it -> it.read(type)).toList();
  }

  List<String> respondingBrokers() {
    return responses.entrySet().stream()
        .filter(it -> !isUnavailable(it.getValue()))
        .map(Map.Entry::getKey)
        .toList();
  }

  List<SilentBroker> silent() {
    return responses.entrySet().stream()
        .filter(it -> isUnavailable(it.getValue()))
        .map(it -> new SilentBroker(it.getKey(), it.getValue().text("detail")))
        .toList();
  }

  /** Returns the failure if there is one, otherwise a response with the given merged body. */
  private BrokerResponse merged(Supplier<Record> sum) {
    return failure().orElseGet(() -> new BrokerResponses(responses).merged(sum.get()));
  }

  private Applications applications() {
    Map<String, List<StreamSummary>> parts =
        parts(Applications.class).stream()
            .flatMap(it -> it.applications().stream())
            .collect(Collectors.groupingBy(StreamSummary::name, TreeMap::new, Collectors.toList()));
    return new Applications(
        parts.values().stream().map(it -> StreamSummary.of(it, respondingBrokers())).toList(),
        silent());
  }

  private List<ResumedTask> resumedTasks() {
    return parts(Resumed.class).stream().flatMap(it -> it.tasks().stream()).toList();
  }

  static final class ListMerge implements MergeFunction {
    @Override
    public BrokerResponse merge(ScatterGather request) {
      StreamResponses all = gather(request);
      return all.merged(all::applications);
    }
  }

  static final class DetailsMerge implements MergeFunction {
    @Override
    public BrokerResponse merge(ScatterGather request) {
      StreamResponses all = gather(request);
      return all.merged(() ->
          StreamDetails.of(all.parts(StreamDetails.class), all.respondingBrokers(), all.silent()));
    }
  }

  static final class ResumeMerge implements MergeFunction {
    @Override
    public BrokerResponse merge(ScatterGather request) {
      Resume resume = request.body(Resume.class);
      StreamResponses preview =
          gather(
              request.withBody(
                  new Resume(
                      resume.task(), resume.skip(), resume.origin(), true, resume.reason())));
      if (preview.failure().isPresent()) {
        return preview.failure().get();
      }
      String task = Objects.requireNonNullElse(resume.task(), "");
      // A task such as payments@3 can exist on each broker, and be stopped at a different event on
      // each. The skip is rejected if it could hit more than one of them.
      if (Boolean.TRUE.equals(resume.skip()) && task.indexOf('@') > 0) {
        List<String> candidateBrokers =
            new ArrayList<>(preview.resumedTasks().stream().map(ResumedTask::broker).toList());
        preview.silent().forEach(it -> candidateBrokers.add(it.broker()));
        if (candidateBrokers.size() > 1) {
          return BrokerResponse.of(
              ApiException.conflict(
                  "BROKER_NEEDED",
                  "Nothing was skipped: task %s is or may be parked on several brokers: %s"
                      .formatted(task, String.join(", ", candidateBrokers)),
                  "Name one broker with ?broker= (command line: --broker)."));
        }
      }
      boolean applied = !Boolean.TRUE.equals(resume.preview());
      StreamResponses done = applied ? gather(request) : preview;
      return done.merged(() -> new Resumed(applied, done.resumedTasks(), done.silent()));
    }
  }

  /**
   * Resets the application on each broker, after a preview on all brokers has shown that no
   * instance is running. No instance can start once the first broker is reset.
   */
  static final class ResetMerge implements MergeFunction {
    @Override
    public BrokerResponse merge(ScatterGather request) {
      Reset reset = request.body(Reset.class);
      StreamResponses preview = gather(request.withBody(new Reset(true, reset.reason())));
      if (preview.failure().isPresent()) {
        return preview.failure().get();
      }
      if (!preview.silent().isEmpty()) {
        SilentBroker silent = preview.silent().getFirst();
        return BrokerResponse.of(
            ApiException.unavailable(
                "NOT_SERVING",
                "Nothing was reset, because broker "
                    + silent.broker()
                    + " did not respond: "
                    + silent.detail(),
                "Retry when all brokers are served; './mq cluster status' shows which"
                    + " server serves each broker."));
      }
      List<ResetResult> parts = preview.parts(ResetResult.class);
      List<String> brokersWithPart = parts.stream().flatMap(it -> it.brokers().stream()).toList();
      boolean applied = !Boolean.TRUE.equals(reset.preview());
      for (int done = 0; applied && done < brokersWithPart.size(); done++) {
        BrokerResponse response = request.send(brokersWithPart.get(done));
        if (!response.ok() && !isNotFound(response)) {
          String after =
              done == 0 ? "" : ", after " + String.join(", ", brokersWithPart.subList(0, done));
          return response.withDetail(
              "The reset was aborted at broker %s%s: %s"
                  .formatted(brokersWithPart.get(done), after, response.text("detail")),
              " Then repeat the reset: a partly reset application cannot start.");
        }
      }
      long rows = parts.stream().mapToLong(ResetResult::stateRows).sum();
      long bytes = parts.stream().mapToLong(ResetResult::stateBytes).sum();
      return preview.merged(() -> new ResetResult(applied, rows, bytes, brokersWithPart));
    }
  }
}
