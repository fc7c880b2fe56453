import static org.apache.kafka.clients.consumer.AcknowledgeType.*;

import java.util.*;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/** What a share group keeps when its only broker restarts. */
final class Restart extends Scenario {
    Restart(String name) {
        super(name);
    }

    public void statesCountsAndMembersSurviveARestart() throws Exception {
        begin();
        produce(6);
        Member holder = newMember(1);
        expect("0", holder.take());
        Member member = newMember();
        expect("1-5", member.take());
        member.answer(record -> List.of(ACCEPT, RELEASE, REJECT, RELEASE, ACCEPT).get((int) record.offset() - 1));
        Set<String> ids = memberIds();
        int node = describe().coordinator().id();
        ShareScenarios.ask("stop", node);
        ShareScenarios.ask("start", node);
        var records = member.accept(3);
        records.sort(Comparator.comparing(ConsumerRecord::offset));
        // Whether the held record keeps its count depends on the order in which the broker stops.
        expect(0L, records.remove(0).offset());
        expect("2#2 4#2", deliveries(records));
        member.expectOnlyNewRecord(6);
        awaitLag(0);
        expect(ids, memberIds());
    }

    private Set<String> memberIds() throws Exception {
        return Set.copyOf(describe().members().stream().map(each -> each.consumerId()).toList());
    }
}
