"""A reader that sees a comment also sees every comment that was acknowledged before that one was posted.

The rule is that of Jepsen's CockroachDB test: jepsen-io/jepsen, cockroachdb/src/jepsen/cockroach/comments.clj.
"""
import collections
import json
import sys


def no_gaps(operations):
    posts = collections.defaultdict(dict)
    for post in operations:
        if post['f'] == 'post':
            posts[post['key']][post['value']] = post
    reads = [op for op in operations if op['f'] == 'list' and op['type'] == 'ok' and op['result']]
    for read in reads:
        thread, seen = posts[read['key']], set(read['result'])
        newest = max((thread[comment] for comment in seen), key=lambda post: post['start'])
        for comment, post in thread.items():
            if post['type'] == 'ok' and post['end'] < newest['start'] and comment not in seen:
                return {'state': 'broken', 'why': f'{newest["value"]} is visible without {comment}',
                        'operations': [post['id'], newest['id'], read['id']]}
    return {'state': 'held', 'count': len(reads)}


for line in sys.stdin:
    asked = json.loads(line)
    if asked['ask'] == 'start':
        answer = {'operations': {'post': 'write', 'list': 'read'}, 'properties': {'no-gaps': 'Comments appear in order'}}
    elif asked['ask'] == 'propose':
        numbers = range(asked['first'], asked['first'] + asked['count'])
        answer = {'operations': [{'f': 'post', 'value': n} if n % 3 else {'f': 'list'} for n in numbers]}
    else:
        answer = {'properties': {'no-gaps': no_gaps(asked['operations'])}}
    print(json.dumps({'id': asked['id'], **answer}), flush=True)
