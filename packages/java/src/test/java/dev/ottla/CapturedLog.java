package dev.ottla;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.*;

/** Collects what System.Logger passes on to java.util.logging, its default backend. */
final class CapturedLog implements AutoCloseable {
    final List<String> lines = new CopyOnWriteArrayList<>();
    final Logger logger = Logger.getLogger("dev.ottla");

    CapturedLog() {
        logger.setFilter(record -> {
            lines.add(record.getLevel() + " " + record.getMessage());
            return false;
        });
    }

    @Override
    public void close() {
        logger.setFilter(null);
        logger.setLevel(null);
    }
}
