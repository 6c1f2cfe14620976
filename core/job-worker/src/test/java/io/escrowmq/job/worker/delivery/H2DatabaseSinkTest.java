package io.escrowmq.job.worker.delivery;

final class H2DatabaseSinkTest extends DatabaseSinkContract {
  @Override
  String url(String name) {
    return "jdbc:h2:mem:" + name;
  }
}
