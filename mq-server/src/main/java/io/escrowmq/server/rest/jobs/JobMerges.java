package io.escrowmq.server.rest.jobs;

import io.escrowmq.server.jobs.JobStatus;
import io.escrowmq.server.rest.BrokerResponse;
import io.escrowmq.server.rest.BrokerResponses;
import io.escrowmq.server.rest.MergeFunction;
import io.escrowmq.server.rest.ScatterGather;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.springframework.http.HttpStatus;

/**
 * The merge functions of the routes for SQL jobs. They combine the responses of several brokers,
 * and run each {@link ChangeStep} of a change on all brokers.
 */
final class JobMerges {
  private static final String STEP = "step";

  private JobMerges() {}

  static final class ListMerge implements MergeFunction {
    @Override
    public BrokerResponse merge(ScatterGather request) {
      BrokerResponses responses = request.gather();
      Map<String, List<JobStatus>> parts =
          responses.bodies(JobController.JobList.class).values().stream()
              .flatMap(it -> it.jobs().stream())
              .collect(Collectors.groupingBy(JobStatus::name, TreeMap::new, Collectors.toList()));
      return responses.merged(
          new JobController.JobList(
              parts.values().stream()
                  .map(it -> JobStatus.merge(it, responses.answering().size()))
                  .toList()));
    }
  }

  static final class StatusMerge implements MergeFunction {
    @Override
    public BrokerResponse merge(ScatterGather request) {
      Collection<BrokerResponse> responses = request.sendToAll(Map.of()).values();
      List<BrokerResponse> found = withJob(responses);
      return failure(found)
          .orElseGet(() ->
              BrokerResponse.merged(
                  JobStatus.merge(
                      found.stream().map(it -> it.read(JobStatus.class)).toList(),
                      responses.size()),
                  responses));
    }
  }

  static final class ApplyMerge implements MergeFunction {
    @Override
    public BrokerResponse merge(ScatterGather request) {
      if (request.brokers().size() == 1) {
        return request.send(request.brokers().getFirst());
      }
      JobChange change = request.body(JobChange.class);
      Collection<BrokerResponse> previews =
          request.withBody(change.asPreview()).sendToAll(Map.of()).values();
      return failure(previews)
          .orElseGet(() -> {
            JobChangeResult result =
                JobChangeResult.merge(
                    previews.stream().map(it -> it.read(JobChangeResult.class)).toList(),
                    !change.previews());
            Optional<BrokerResponse> failure =
                result.applied() && result.changed() ? runSteps(request, result) : Optional.empty();
            return failure.orElseGet(() -> BrokerResponse.merged(result, previews));
          });
    }

    private static Optional<BrokerResponse> runSteps(
        ScatterGather request, JobChangeResult agreed) {
      String epochs =
          agreed.deliveryEpochs().stream().map(String::valueOf).collect(Collectors.joining(","));
      for (ChangeStep step : ChangeStep.values()) {
        Optional<BrokerResponse> failure =
            failure(
                request
                    .sendToAll(
                        Map.of(
                            STEP,
                            step.name(),
                            "version",
                            Long.toString(agreed.version()),
                            "epochs",
                            epochs))
                    .values());
        if (failure.isPresent()) {
          return failure.map(it ->
              it.withDetail(
                  it.text("detail"), " The job is paused until the request is repeated."));
        }
      }
      return Optional.empty();
    }
  }

  static final class DeleteMerge implements MergeFunction {
    @Override
    public BrokerResponse merge(ScatterGather request) {
      return failure(withJob(request.sendToAll(Map.of(STEP, ChangeStep.PAUSE.name())).values()))
          .orElseGet(() -> new MergeFunction.ShardDataChange().merge(request));
    }
  }

  /** Returns the responses other than 404, or all responses if no broker has the job. */
  private static List<BrokerResponse> withJob(Collection<BrokerResponse> responses) {
    List<BrokerResponse> found =
        responses.stream().filter(it -> it.status() != HttpStatus.NOT_FOUND.value()).toList();
    return found.isEmpty() ? List.copyOf(responses) : found;
  }

  private static Optional<BrokerResponse> failure(Collection<BrokerResponse> responses) {
    return responses.stream().filter(it -> !it.ok()).findFirst();
  }
}
