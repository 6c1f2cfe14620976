package io.escrowmq.server.rest.forwarding;

import io.escrowmq.node.ClusterServer;
import io.escrowmq.node.placement.PlacementProblem;
import io.escrowmq.server.NodeLifecycle;
import io.escrowmq.server.jobs.PlannerClient;
import io.escrowmq.server.rest.AnsweredBy.RouteTarget;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.BrokerRefusalException;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.BrokerResponse;
import io.escrowmq.server.rest.BrokerStreams;
import io.escrowmq.server.rest.MergeFunction;
import io.escrowmq.server.rest.QueryParameterCheck;
import io.escrowmq.server.rest.forwarding.RouteResolver.Route;
import io.escrowmq.server.settings.EscrowSettings;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.http.HttpStatus;
import org.springframework.stereotype.Component;
import org.springframework.web.filter.OncePerRequestFilter;

/**
 * Forwards requests between servers that share a store, so that any server can respond for any
 * broker. A request with the parameter {@code broker} goes to the server of that broker; without
 * the parameter, {@code AnsweredBy} determines the target. An {@link ApiException} thrown here is
 * rendered by {@code BodyLimitFilter}.
 */
@Component
public final class ClusterForwardingFilter extends OncePerRequestFilter {

  private final NodeLifecycle lifecycle;
  private final BrokerHttpClient client;
  private final RouteResolver routeResolver;
  private final Duration plannerTimeout;

  /** The merge functions that have dependencies. */
  private final BeanFactory mergeBeans;

  ClusterForwardingFilter(
      NodeLifecycle lifecycle,
      BrokerHttpClient client,
      RouteResolver routeResolver,
      EscrowSettings settings,
      BeanFactory mergeBeans) {
    this.lifecycle = lifecycle;
    this.client = client;
    this.routeResolver = routeResolver;
    this.plannerTimeout = PlannerClient.responseTimeout(settings.jobs().planTimeout());
    this.mergeBeans = mergeBeans;
  }

  @Override
  protected void doFilterInternal(
      HttpServletRequest request, HttpServletResponse response, FilterChain chain)
      throws ServletException, IOException {
    if (!(lifecycle.node().orElse(null) instanceof ClusterServer cluster)) {
      chain.doFilter(request, response);
      return;
    }
    Route route = routeResolver.of(request);
    request.setAttribute(
        PeerRequest.TIMEOUT_ATTRIBUTE,
        route.usesPlanner() ? plannerTimeout : PeerHttpClientProvider.TIMEOUT);
    if (route.answeredBy() != RouteTarget.THIS_SERVER) {
      // Forwarding and merging drop the brokers' response headers.
      QueryParameterCheck.reportIgnored(request, response, route.parameters());
    }
    switch (route.answeredBy()) {
      case THIS_SERVER -> chain.doFilter(request, response);
      case CATALOG -> routeToCatalog(cluster, route, request, response, chain);
      case FIRST_BROKER ->
          routeToBroker(cluster, cluster.brokerOf(0), route, request, response, chain);
      case THIS_SERVER_FOR_ALL, CHOSEN_BY_CONTROLLER, ONE_BROKER, EACH_BROKER -> {
        String broker = request.getParameter(BrokerResolver.BROKER);
        if (broker == null) {
          routeWithoutBroker(cluster, route, request, response, chain);
        } else {
          routeToBroker(cluster, broker, route, request, response, chain);
        }
      }
    }
  }

  private void routeToCatalog(
      ClusterServer cluster,
      Route route,
      HttpServletRequest request,
      HttpServletResponse response,
      FilterChain chain)
      throws ServletException, IOException {
    String broker = request.getParameter(BrokerResolver.BROKER);
    if (broker != null && CatalogRouting.isForCatalog(request)) {
      // Never forwarded again: if the broker has just moved, the controller responds with 503.
      chain.doFilter(request, response);
    } else if (broker != null) {
      routeToBroker(cluster, broker, route, request, response, chain);
    } else {
      CatalogRouting.route(cluster, client, request, response, chain);
    }
  }

  private void routeWithoutBroker(
      ClusterServer cluster,
      Route route,
      HttpServletRequest request,
      HttpServletResponse response,
      FilterChain chain)
      throws ServletException, IOException {
    if (route.answeredBy() == RouteTarget.THIS_SERVER_FOR_ALL
        || (route.answeredBy() == RouteTarget.CHOSEN_BY_CONTROLLER
            && cluster.brokers().size() > 1)) {
      chain.doFilter(request, response);
    } else if (route.answeredBy() == RouteTarget.EACH_BROKER) {
      write(
          response,
          scatter(cluster, route.merge().orElse(MergeFunction.ShardDataChange.class), request));
    } else if (cluster.brokers().size() == 1 && !mergesDuringOutage(cluster, route)) {
      String only = cluster.brokers().iterator().next();
      routeToBroker(
          cluster,
          only,
          route,
          new ParameterOverrideRequest(request, BrokerResolver.BROKER, only),
          response,
          chain);
    } else if (route.streamMerge().isPresent()) {
      PeerRequest copy = PeerRequest.of(request);
      try (BrokerStreams streams =
          new BrokerStreams(
              cluster.brokers(), broker -> client.open(cluster, broker, copy, new byte[0]))) {
        instance(route.streamMerge().get()).merge(streams, response);
      } catch (BrokerRefusalException e) {
        write(response, e.response());
      }
    } else if (route.merge().isPresent()) {
      write(response, scatter(cluster, route.merge().get(), request));
    } else {
      throw new ApiException(
          HttpStatus.BAD_REQUEST,
          "BROKER_NEEDED",
          "Several servers share this store, and this request must name a broker",
          "Name one with ?broker= (command line: --broker): " + cluster.brokers() + ".");
    }
  }

  /** Some merge functions answer without any broker, as the overview does with the outage. */
  private static boolean mergesDuringOutage(ClusterServer cluster, Route route) {
    return route.merge().isPresent()
        && cluster.placement().problems().stream().anyMatch(PlacementProblem::isOutage);
  }

  private void routeToBroker(
      ClusterServer cluster,
      String broker,
      Route route,
      HttpServletRequest request,
      HttpServletResponse response,
      FilterChain chain)
      throws ServletException, IOException {
    if (cluster.localBroker(broker).isPresent()) {
      chain.doFilter(request, response);
    } else if (route.streamed()) {
      BrokerStreams.relay(
          client.open(
              cluster, broker, PeerRequest.of(request), request.getInputStream().readAllBytes()),
          response);
    } else {
      BrokerResponse forwarded =
          forward(cluster, broker, request, request.getInputStream().readAllBytes());
      if (route.answeredBy() == RouteTarget.FIRST_BROKER && forwarded.lacksRoute()) {
        throw ApiException.conflict(
            "OLDER_SERVER",
            "The server of " + broker + " runs an older version, which lacks this operation",
            "Update all servers first: docs/operating/cluster.md#update-without-interruption.");
      }
      write(response, forwarded);
    }
  }

  /** Lets a merge function send the request to the brokers and combine their responses. */
  private BrokerResponse scatter(
      ClusterServer cluster, Class<? extends MergeFunction> function, HttpServletRequest request)
      throws IOException {
    byte[] body = request.getInputStream().readAllBytes();
    return client.scatter(cluster, PeerRequest.of(request), body).run(instance(function));
  }

  private <T> T instance(Class<T> function) {
    return mergeBeans
        .getBeanProvider(function)
        .getIfAvailable(() -> BeanUtils.instantiateClass(function));
  }

  private BrokerResponse forward(
      ClusterServer cluster, String broker, HttpServletRequest request, byte[] body) {
    return client.forward(cluster, broker, PeerRequest.of(request), body);
  }

  private static void write(HttpServletResponse response, BrokerResponse brokerResponse)
      throws IOException {
    response.setStatus(brokerResponse.status());
    if (brokerResponse.status() == HttpServletResponse.SC_NO_CONTENT) {
      return;
    }
    response.setContentType(brokerResponse.type());
    response.getOutputStream().write(brokerResponse.body().getBytes(StandardCharsets.UTF_8));
  }
}
