package io.escrowmq.protocol.grpc;

import io.escrowmq.protocol.grpc.settings.GrpcSettings;
import io.escrowmq.protocol.net.FrameMemory;
import io.escrowmq.protocol.net.PeerFaultLog;
import io.escrowmq.protocol.net.TrafficMetrics;
import io.escrowmq.spi.protocol.ProtocolContext;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;

/**
 * The state that all connections share.
 *
 * @param frames the memory for requests
 * @param calls the memory for the fixed overhead of calls
 * @param decompressionPermit allows one decompression at a time, so that CPU time is left for other
 *     requests
 * @param blocking starts a virtual thread for each task
 */
record GrpcListenerContext(
    GrpcSettings settings,
    ProtocolContext context,
    TrafficMetrics traffic,
    PeerFaultLog faults,
    FrameMemory.ListenerView frames,
    FrameMemory.ListenerView calls,
    Semaphore decompressionPermit,
    GrpcConnections connections,
    Executor blocking) {}
