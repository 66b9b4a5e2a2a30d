# mypy: disable-error-code="import-not-found, import-untyped"
from django.core.files.base import ContentFile
from django.http import FileResponse, HttpRequest, HttpResponse
from django.urls import path

from .jobs import redis
from .models import Note


def index(request: HttpRequest, **conditions: bool) -> HttpResponse:
    return HttpResponse("Latest notes\n" + "\n".join(str(one.number) for one in Note.objects.filter(**conditions)))


def note(request: HttpRequest, number: int) -> HttpResponse:
    if request.method != "POST":
        return FileResponse(Note.objects.get(number=number).file.open())
    Note.objects.create(number=number, file=ContentFile(request.body, name=f"{number}.txt"))
    redis(f"RPUSH jobs {number}")
    return HttpResponse(status=201)


urlpatterns = [path("", index), path("pending", index, {"size__isnull": True}), path("notes/<int:number>", note)]
