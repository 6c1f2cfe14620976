package io.escrowmq.protocol.grpc;

import io.escrowmq.protocol.grpc.settings.GrpcSettings;
import io.escrowmq.protocol.net.FrameMemory;
import io.escrowmq.protocol.net.PeerFaults;
import io.escrowmq.protocol.net.TrafficMetrics;
import io.escrowmq.spi.protocol.ProtocolContext;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;

/**
 * What all connections share.
 *
 * @param frames memory for requests
 * @param calls memory for calls, whatever is asked
 * @param unpacking by whom requests are unpacked: others get on meanwhile
 * @param blocking starts a virtual thread per task
 */
record GrpcNode(
    GrpcSettings settings,
    ProtocolContext context,
    TrafficMetrics traffic,
    PeerFaults faults,
    FrameMemory.Part frames,
    FrameMemory.Part calls,
    Semaphore unpacking,
    Connections connections,
    Executor blocking) {}
