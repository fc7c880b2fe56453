package dev.ottla;

import java.time.Duration;

/**
 * Which requests of clients fail, how often, and how. It needs exactly one effect: {@code new
 * Fault().api("Produce").nth(1).error("NOT_LEADER_OR_FOLLOWER")}.
 */
public final class Fault extends RequestFilter<Fault> {
    /** Matches all requests, and has no effect yet. */
    public Fault() {
        super(Fault::new);
    }

    /** Starts with the nth matching request from now on, where 1 is the next one. */
    public Fault nth(int nth) {
        return with("nth", nth);
    }

    /** How many requests it hits: by default one with {@link #nth}, and otherwise all. */
    public Fault times(int times) {
        return with("times", times);
    }

    /** The fraction of the matching requests that it hits, from 0 to 1. */
    public Fault probability(double fraction) {
        return with("probability", fraction);
    }

    /** With the same seed, {@link #probability} chooses the same requests in each run. */
    public Fault seed(int seed) {
        return with("seed", seed);
    }

    /** Lets the test pass even if the fault never hits. */
    public Fault optional() {
        return with("optional", true);
    }

    /** Effect: the request has no effect, and gets the error with this name. It needs {@link #api}. */
    public Fault error(String name) {
        return with("error", name);
    }

    /** Effect: the request takes effect, and its response is late. */
    public Fault latency(Duration delay) {
        return with("latency", delay);
    }

    /** Effect: the request takes effect, and its response has this throttle time, as with a quota. */
    public Fault throttle(Duration time) {
        return with("throttle", time);
    }

    /** Effect: the request takes effect, and the connection closes without a response. */
    public Fault loseResponse() {
        return with("loseResponse", true);
    }

    /** Effect: the request takes effect, and the connection closes in the middle of the response. */
    public Fault truncateResponse() {
        return with("truncateResponse", true);
    }

    /** Effect: the request has no effect, and the connection is reset. */
    public Fault resetConnection() {
        return with("resetConnection", true);
    }

    /** Effect: Metadata describes the cluster as it was when you injected the fault. */
    public Fault staleMetadata() {
        return with("staleMetadata", true);
    }

    /**
     * Effect: each non-transactional record of the {@link #topic} is appended twice, also those of
     * {@link Ottla#produce}.
     */
    public Fault duplicate() {
        return with("duplicate", true);
    }
}
