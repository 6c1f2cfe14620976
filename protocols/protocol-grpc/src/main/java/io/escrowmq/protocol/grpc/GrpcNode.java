package io.escrowmq.protocol.grpc;

import io.escrowmq.protocol.grpc.settings.GrpcSettings;
import io.escrowmq.protocol.net.FrameMemory;
import io.escrowmq.protocol.net.PeerFaults;
import io.escrowmq.protocol.net.TrafficMetrics;
import io.escrowmq.spi.protocol.ProtocolContext;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;

/**
 * The state that all connections share.
 * @param frames the memory for requests
 * @param calls the memory for the fixed overhead of calls
 * @param unpacking serializes decompression, so that other requests can proceed
 * @param blocking starts a virtual thread for each task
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
