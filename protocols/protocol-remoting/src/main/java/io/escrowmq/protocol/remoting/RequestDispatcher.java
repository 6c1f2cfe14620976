package io.escrowmq.protocol.remoting;

import io.escrowmq.protocol.remoting.request.Fields;
import io.escrowmq.protocol.remoting.request.RemotingRequest;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.Routes;
import io.escrowmq.spi.protocol.audit.Author;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.storage.TimeSource;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Routes each request to its handler and chooses where the handler runs: on the event loop (sends and transactions, whose broker services never block), on a virtual thread, or on a virtual thread in connection order (requests that change a client's own state). Thread-safe.
 */
final class RequestDispatcher {
  private final BrokerServices services;
  private final Routes routes;
  private final TimeSource time;
  private final int mostSubscriptions;
  private final SendRequests sends;
  private final PullRequests pulls;
  private final PopRequests pops;
  private final ClientRequests clients;
  private final JointRequests joints;
  private final OffsetRequests offsets;
  private final TopicRequests topics;
  private final Tools tools;

  RequestDispatcher(
      BrokerServices services, Routes routes, TimeSource time, int mostSubscriptions) {
    this.services = services;
    this.routes = routes;
    this.time = time;
    this.mostSubscriptions = mostSubscriptions;
    this.sends = new SendRequests(services);
    this.pulls = new PullRequests(services);
    this.clients = new ClientRequests(services, mostSubscriptions);
    this.pops = new PopRequests(services, new Assignments(services, routes));
    this.joints = new JointRequests(services);
    this.offsets = new OffsetRequests(services);
    this.topics = new TopicRequests(services, routes);
    this.tools = new Tools(services, routes, time);
  }

  /**
   * Returns a dispatcher that is restricted to the permissions of one caller. Cheap to create.
   */
  RequestDispatcher as(Caller caller) {
    return new RequestDispatcher(services.as(caller), routes.as(caller), time, mostSubscriptions);
  }

  CompletionStage<Answer> handle(RemotingRequest request, RemotingConnection from) {
    return switch (request) {
      case RemotingRequest.Send send -> sends.send(send, from);
      case RemotingRequest.Later(Fields ask) -> sends.later(ask, from);
      case RemotingRequest.Pull(Fields ask) -> pulls.pull(ask, from);
      case RemotingRequest.LookUp(Fields ask) -> offsets.answer(ask, from);
      case RemotingRequest.Popping(Fields ask) -> pops.answer(ask, from);
      case RemotingRequest.Joint(Fields ask, ByteBuffer body) -> joints.answer(ask, body, from);
      case RemotingRequest.Streaming(int code, ByteBuffer body) ->
          StreamingRequests.answer(services, code, body, from);
      case RemotingRequest.Route route -> from.beside(() -> topics.route(route));
      case RemotingRequest.CreateTopic create -> {
        Author author = from.author();
        yield from.inOrder(() -> author.call(() -> topics.create(create)));
      }
      case RemotingRequest.HeartBeat beat -> from.inOrder(() -> clients.heartbeat(beat, from));
      case RemotingRequest.Unregister leave -> from.inOrder(() -> clients.unregister(leave, from));
      case RemotingRequest.ConsumerList list -> from.beside(() -> clients.consumerList(list, from));
      case RemotingRequest.CheckSubscription it -> from.beside(() -> clients.checkSubscription(it));
      case RemotingRequest.LockQueues lock -> from.inOrder(() -> clients.lock(lock.locks()));
      case RemotingRequest.UnlockQueues lock -> from.inOrder(() -> clients.unlock(lock.locks()));
      case RemotingRequest.Administer(Fields ask) -> {
        Optional<String> user = from.user();
        Author author = from.author();
        yield from.beside(() ->
            author
                .call(() -> tools.answer(ask, user))
                .orElseGet(() -> from.unsupported(ask.code())));
      }
    };
  }
}
