"""RedisVL as an application uses it: redisvl_app.py {hash|json|cache|history} PORT OTHER_PORT

It writes through one server and reads through the other at once, without waiting for the index.
"""

import re
import sys

from redisvl.extensions.cache.llm import SemanticCache
from redisvl.extensions.message_history import MessageHistory, SemanticMessageHistory
from redisvl.index import SearchIndex
from redisvl.query import (
    AggregateHybridQuery,
    CountQuery,
    FilterQuery,
    TextQuery,
    VectorQuery,
    VectorRangeQuery,
)
from redisvl.query.filter import Geo, GeoRadius, Num, Tag, Text
from redisvl.query.hybrid import HybridQuery
from redisvl.utils.vectorize import CustomVectorizer

part, *ports = sys.argv[1:]
urls = [f"redis://127.0.0.1:{port}" for port in ports]

VOCABULARY = ["cat", "dog", "fish", "milk", "bone", "water"]
BERLIN, PARIS = "13.40,52.52", "2.35,48.86"
PRODUCTS = [
    dict(sku="a", text="cat basket", kind="home", price=30, shop=BERLIN),
    dict(sku="b", text="cat milk", kind="pet-food", price=2, shop=PARIS),
    dict(sku="c", text="water bowl for cat, dog and fish", kind="home", price=8, shop=PARIS),
    dict(sku="d", text="dog bone", kind="pet-food", price=4, shop=BERLIN),
    dict(sku="e", text="fish bowls", kind="home", price=20, shop=PARIS),
    dict(sku="f", text="dog leash", price=12, shop=PARIS),
]


def count_words(text, **_):
    """An embedding without a model: how often the text has each word of the vocabulary."""
    words = re.findall(r"\w+", text.lower())
    return [float(words.count(word)) for word in VOCABULARY]


vectorizer = CustomVectorizer(count_words)


def equal(actual, expected):
    assert actual == expected, f"{actual!r} instead of {expected!r}"


def column(rows, name):
    return [row[name] for row in rows]


def scores(rows, name):
    return [(row["sku"], round(float(row[name]), 3)) for row in rows]


def schema(storage):
    algorithm = "flat" if storage == "hash" else "hnsw"
    vector = {"dims": len(VOCABULARY), "distance_metric": "cosine", "algorithm": algorithm}
    return {
        "index": {"name": storage, "prefix": storage, "storage_type": storage},
        "fields": [
            {"name": "sku", "type": "tag"},
            {"name": "text", "type": "text"},
            {"name": "kind", "type": "tag", "attrs": {"index_missing": True}},
            {"name": "price", "type": "numeric", "attrs": {"sortable": True}},
            {"name": "shop", "type": "geo"},
            {"name": "embedding", "type": "vector", "attrs": vector},
        ],
    }


def vector_queries(index):
    def distances(kind, **options):
        query = kind(count_words("cat"), "embedding", return_fields=["sku"], **options)
        return scores(index.query(query), "vector_distance")

    equal(distances(VectorQuery, num_results=3), [("a", 0), ("b", 0.293), ("c", 0.5)])
    food = Tag("kind") == "pet-food"
    equal(distances(VectorQuery, filter_expression=food), [("b", 0.293), ("d", 1)])
    equal(distances(VectorRangeQuery, distance_threshold=0.4), [("a", 0), ("b", 0.293)])


def filter_queries(index):
    for condition, by_price in [
        ((Tag("kind") == "home") & (Num("price") < 30), "ce"),
        ((Tag("kind") == "pet-food") | (Num("price") >= 30), "bda"),
        (Tag("kind") != "home", "bdf"),
        (Tag("kind").is_missing(), "f"),
        (Text("text") % "bo*", "dce"),
        (Geo("shop") == GeoRadius(13.4, 52.5, 10, "km"), "da"),
    ]:
        query = FilterQuery(condition, ["sku"], sort_by="price")
        equal(column(index.query(query), "sku"), list(by_price))
        equal(index.query(CountQuery(condition)), len(by_price))
    pages = index.paginate(FilterQuery(return_fields=["sku"], sort_by="price"), page_size=4)
    equal([column(page, "sku") for page in pages], [list("bdcf"), list("ea")])


def text_and_hybrid_queries(index):
    # With its default stop words, RedisVL would download a list.
    options = dict(return_fields=["sku"], stopwords=None)
    equal(column(index.query(TextQuery("water bowl", "text", **options)), "sku"), ["c", "e"])

    # The word lifts "b" above "a", which has the nearest vector.
    rest = ("text", count_words("cat"), "embedding")
    rows = index.query(AggregateHybridQuery("milk", *rest, num_results=3, **options))
    equal(scores(rows, "vector_similarity"), [("b", 0.854), ("a", 1), ("c", 0.75)])
    # RedisVL makes the words optional, so they rank b, c, a. The vector ranks a, b, c.
    fusion = dict(combination_method="RRF", rrf_constant=1, yield_combined_score_as="fused")
    rows = index.query(HybridQuery("milk water", *rest, num_results=3, **fusion, **options))
    equal(scores(rows, "fused"), [("b", 0.833), ("a", 0.75), ("c", 0.583)])


def catalogue(storage):
    def with_embedding(product):
        embedding = vectorizer.embed(product["text"], as_buffer=storage == "hash")
        return {**product, "embedding": embedding}

    writer = SearchIndex.from_dict(schema(storage), redis_url=urls[0])
    writer.create()
    # This rebuilds the schema from FT.INFO.
    reader = SearchIndex.from_existing(storage, redis_url=urls[1])
    equal(reader.schema.field_names, writer.schema.field_names)
    keys = writer.load(PRODUCTS, id_field="sku", preprocess=with_embedding)

    vector_queries(reader)
    filter_queries(reader)
    text_and_hybrid_queries(reader)

    equal(reader.fetch("d")["text"], "dog bone")
    equal(writer.drop_keys(keys[:4]), 4)
    equal(reader.query(CountQuery()), 2)
    writer.delete(drop=True)
    equal((reader.exists(), reader.client.exists(*keys)), (False, 0))


def cache():
    options = dict(vectorizer=vectorizer, filterable_fields=[{"name": "user", "type": "tag"}])
    # The second one fails unless FT.INFO describes the schema that it would have created.
    writer, reader = (SemanticCache("answers", redis_url=url, **options) for url in urls)

    def answers(prompt, **options):
        return column(reader.check(prompt, **options), "response")

    key = writer.store("May a cat drink milk?", "A little", filters={"user": "kim"}, ttl=3600)
    writer.store("May a dog have a bone?", "A raw one", filters={"user": "lee"})
    assert 0 < reader.index.client.ttl(key) <= 3600
    equal(answers("Is milk good for my cat?"), ["A little"])
    equal(answers("Is water good for my cat?"), [])
    equal(answers("Is water good for my cat?", distance_threshold=0.6), ["A little"])
    equal(answers("dog bone", filter_expression=Tag("user") == "lee"), ["A raw one"])
    equal(answers("dog bone", filter_expression=Tag("user") == "kim"), [])
    writer.update(key, response="No")
    equal(answers("cat milk"), ["No"])
    writer.clear()
    equal(answers("cat milk") + answers("dog bone"), [])


def history():
    said = ["My cat likes milk", "My dog hid a bone", "The fish needs water"]
    for kind, options in (MessageHistory, {}), (SemanticMessageHistory, {"vectorizer": vectorizer}):
        writer, reader = (kind(kind.__name__, "kim", redis_url=url, **options) for url in urls)
        for content in said:
            writer.add_message({"role": "user", "content": content})
        writer.add_message({"role": "user", "content": "A dog bone"}, session_tag="lee")
        equal(reader.get_recent(top_k=2, as_text=True), said[1:])
        if kind is SemanticMessageHistory:
            equal(reader.get_relevant("Where is the dog's bone?", as_text=True), [said[1]])
        writer.drop()
        equal(reader.get_recent(as_text=True), said[:2])


if part == "cache":
    cache()
elif part == "history":
    history()
else:
    catalogue(part)
