package io.escrowmq.server.rest.transactions;

import io.escrowmq.http.api.TransactionHandlers;
import io.escrowmq.http.api.TransactionOutcome;
import io.escrowmq.http.api.TransactionPage;
import io.escrowmq.server.rest.ApiExceptionHandler;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.ForApplications;
import io.escrowmq.server.rest.MergeFunction;
import io.escrowmq.server.rest.MergedBy;
import org.jspecify.annotations.Nullable;
import org.springframework.http.ProblemDetail;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.method.annotation.MethodArgumentTypeMismatchException;

/**
 * Lets producer groups poll for their open transactions and decide them, for example batch jobs or
 * programs without a RocketMQ client. Every authenticated user may call it, and can see and decide
 * the transactions on topics to which that user may send.
 */
@RestController
@ForApplications
@RequestMapping("/api/v1/checks/{group}")
record CheckBackController(BrokerResolver brokers) {

  /** Lists the open transactions of a producer group that the caller may decide. */
  @GetMapping
  @MergedBy(TransactionMerges.TransactionPages.class)
  TransactionPage open(
      @PathVariable String group,
      @RequestParam(required = false) @Nullable Integer limit,
      @RequestParam(required = false) @Nullable String cursor) {
    return brokers.transactions().openChecks(group, limit, cursor);
  }

  /** Decides a transaction as a producer of the group. */
  @PostMapping("/{handle}")
  @MergedBy(MergeFunction.FirstMatch.class)
  TransactionOutcome decide(
      @PathVariable String group,
      @PathVariable String handle,
      @RequestBody TransactionHandlers.CheckAnswer answer) {
    return brokers.transactions().answerCheck(group, handle, answer);
  }

  @ExceptionHandler(MethodArgumentTypeMismatchException.class)
  ProblemDetail invalidLimit() {
    return ApiExceptionHandler.problem(TransactionHandlers.invalidLimit());
  }
}
